#!/usr/bin/env bash
# Tests and pushes an OCI archive without rebuilding it. Needs skopeo, and Docker for `test`.
# A shell script, so that the job that may publish installs no npm package.
set -euo pipefail

fail() {
  echo "image: $1" >&2
  exit 1
}

expect() {
  [[ $2 == "$3" ]] || fail "$1 is \"$2\", not \"$3\""
}

# For several architectures, this is the digest of their index.
digest_of() {
  skopeo inspect --raw "$1" | sha256sum | sed 's/^/sha256:/; s/ .*//'
}

# Runs the image for this machine's architecture as a pod does: read-only, without capabilities.
test_image() {
  local archive=$1 version=$2
  name=walrus-test-$$
  folder=$(mktemp -d)
  trap 'set +e; docker logs "$name"; docker rm --force --volumes "$name"; rm -r "$folder"' EXIT
  # Through a file, because Docker rejects the API version that Ubuntu's skopeo uses.
  skopeo copy "oci-archive:$archive" "docker-archive:$folder/image.tar:$name:latest"
  docker load --input "$folder/image.tar"
  docker run --detach --name "$name" --pull never --read-only --cap-drop ALL --volume /data \
    "$name" dev --container --internal-host 127.0.0.1 --topic greetings
  docker exec "$name" walrus dev wait --seconds 120
  expect 'the version' "$(docker exec "$name" walrus --version)" "walrus $version"
  docker exec --interactive "$name" walrus produce greetings <<< hello
  expect 'the record' "$(docker exec "$name" walrus consume greetings)" hello
}

case "${1:-} $#" in
  'digest 2')
    digest_of "oci-archive:$2"
    ;;
  'test 4')
    expect "the archive's digest" "$(digest_of "oci-archive:$2")" "$3"
    test_image "$2" "$4"
    echo "image: tested $3"
    ;;
  'push 4')
    expect "the archive's digest" "$(digest_of "oci-archive:$2")" "$3"
    skopeo copy --all --preserve-digests "oci-archive:$2" "docker://$4"
    expect 'the published digest' "$(digest_of "docker://$4")" "$3"
    echo "image: pushed $4@$3"
    ;;
  *)
    fail "usage: $0 digest ARCHIVE | test ARCHIVE DIGEST VERSION | push ARCHIVE DIGEST NAME:TAG"
    ;;
esac
