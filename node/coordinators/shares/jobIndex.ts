/**
 * The unfinished jobs of a scheduled share partition: by offset, by time and by key. A job is a
 * slot in typed arrays, so a million take 60 MB and no time of the garbage collector. Pure.
 */
import { assert } from '../../../base/assert.ts';
import { Heap } from './heap.ts';
import type { KeyHash } from './keyHash.ts';

export const NO_SLOT = -1;
const CAPACITY_MIN = 64;

/** The numbers of a slot. */
const OFFSET = 0;
const TIME = 1;
const NUMBER_COUNT = 2;
/** Its words. The first three are its key's hash. */
const PREVIOUS = 3;
const NEXT = 4;
const HEAP_AT = 5;
/** The next slot of its bucket, or of the free ones. */
const CHAIN = 6;
const WORD_COUNT = 7;
/** In PREVIOUS and CHAIN: the slot is not in the list, or in no bucket. */
const OUTSIDE = -2;

export class JobIndex {
  /** The jobs in the list, which has those that wait in order of their offsets. */
  count = 0;
  first = NO_SLOT;
  #last = NO_SLOT;
  #numbers = new Float64Array(0);
  #words = new Int32Array(0);
  #buckets = new Int32Array(0);
  #free = NO_SLOT;
  /** Slots from here on have never been used. */
  #end = 0;
  #usedCount = 0;
  /** Random and odd, so that no producer can choose keys for one bucket. */
  readonly #multiplier: number;
  readonly #byTime = new Heap<number>({
    isBefore: (a, b) =>
      (this.timeOf(a) - this.timeOf(b) || this.offsetOf(a) - this.offsetOf(b)) < 0,
    onMoved: (slot, at) => this.#set(slot, HEAP_AT, at),
  });

  constructor(seed: number) {
    this.#multiplier = seed | 1;
    this.#resize(CAPACITY_MIN);
  }

  /** Of the jobs that were given to `schedule`. */
  get earliest(): number {
    return this.#byTime.first ?? NO_SLOT;
  }

  earliestOnes(countMax: number): number[] {
    return this.#byTime.firstOnes(countMax);
  }

  offsetOf(slot: number): number {
    return this.#numbers[NUMBER_COUNT * slot + OFFSET] as number;
  }

  timeOf(slot: number): number {
    return this.#numbers[NUMBER_COUNT * slot + TIME] as number;
  }

  keyOf(slot: number): KeyHash | null {
    if (this.#get(slot, CHAIN) === OUTSIDE) return null;
    return [this.#get(slot, 0), this.#get(slot, 1), this.#get(slot, 2)];
  }

  /** The next job in the list. */
  after(slot: number): number {
    return this.#get(slot, NEXT);
  }

  isListed(slot: number): boolean {
    return this.#get(slot, PREVIOUS) !== OUTSIDE;
  }

  /** Appends a job to the list. No other may have its key. @returns its slot. */
  add(offset: number, timeMs: number, key: KeyHash | null): number {
    const last = this.#last;
    assert(last === NO_SLOT || this.offsetOf(last) < offset, 'Jobs are indexed in order');
    const slot = this.addUnlisted(offset, key);
    this.#numbers[NUMBER_COUNT * slot + TIME] = timeMs;
    this.#link(last, slot);
    this.#link(slot, NO_SLOT);
    this.count += 1;
    return slot;
  }

  /** Adds a job that only `find` finds. @returns its slot. */
  addUnlisted(offset: number, key: KeyHash | null): number {
    const slot = this.#takeSlot();
    this.#numbers[NUMBER_COUNT * slot + OFFSET] = offset;
    this.#set(slot, HEAP_AT, NO_SLOT);
    this.#set(slot, CHAIN, OUTSIDE);
    this.#set(slot, PREVIOUS, OUTSIDE);
    if (key !== null) {
      this.#words.set(key, WORD_COUNT * slot);
      this.#chain(slot);
    }
    return slot;
  }

  /** Lets `earliest` consider a job of the list. */
  schedule(slot: number): void {
    this.#byTime.add(slot);
  }

  find([first, second, third]: KeyHash): number {
    let slot = this.#buckets[this.#bucketOf(first)] as number;
    while (slot !== NO_SLOT) {
      const isSame = this.#get(slot, 0) === first && this.#get(slot, 1) === second;
      if (isSame && this.#get(slot, 2) === third) break;
      slot = this.#get(slot, CHAIN);
    }
    return slot;
  }

  /** Takes a job out of the list. `find` still finds it. */
  unlist(slot: number): void {
    if (!this.isListed(slot)) return;
    if (this.#get(slot, HEAP_AT) !== NO_SLOT) this.#byTime.removeAt(this.#get(slot, HEAP_AT));
    this.#link(this.#get(slot, PREVIOUS), this.#get(slot, NEXT));
    this.#set(slot, PREVIOUS, OUTSIDE);
    this.count -= 1;
  }

  delete(slot: number): void {
    this.unlist(slot);
    if (this.#get(slot, CHAIN) !== OUTSIDE) this.#unchain(slot);
    this.#set(slot, CHAIN, this.#free);
    this.#free = slot;
    this.#usedCount -= 1;
    if (this.#usedCount > 0 || this.#buckets.length === CAPACITY_MIN) return;
    this.#free = NO_SLOT;
    this.#end = 0;
    this.#resize(CAPACITY_MIN);
  }

  #takeSlot(): number {
    this.#usedCount += 1;
    const slot = this.#free;
    if (slot !== NO_SLOT) {
      this.#free = this.#get(slot, CHAIN);
      return slot;
    }
    if (this.#end === this.#buckets.length) this.#resize(2 * this.#end);
    this.#end += 1;
    return this.#end - 1;
  }

  /** Only while no slot is free, so that each one with a chain has a key. */
  #resize(capacity: number): void {
    const numbers = new Float64Array(NUMBER_COUNT * capacity);
    const words = new Int32Array(WORD_COUNT * capacity);
    numbers.set(this.#numbers.subarray(0, NUMBER_COUNT * this.#end));
    words.set(this.#words.subarray(0, WORD_COUNT * this.#end));
    this.#numbers = numbers;
    this.#words = words;
    this.#buckets = new Int32Array(capacity).fill(NO_SLOT);
    for (let slot = 0; slot < this.#end; slot += 1)
      if (this.#get(slot, CHAIN) !== OUTSIDE) this.#chain(slot);
  }

  #link(previous: number, next: number): void {
    if (previous === NO_SLOT) this.first = next;
    else this.#set(previous, NEXT, next);
    if (next === NO_SLOT) this.#last = previous;
    else this.#set(next, PREVIOUS, previous);
  }

  #chain(slot: number): void {
    const bucket = this.#bucketOf(this.#get(slot, 0));
    this.#set(slot, CHAIN, this.#buckets[bucket] as number);
    this.#buckets[bucket] = slot;
  }

  #unchain(slot: number): void {
    const bucket = this.#bucketOf(this.#get(slot, 0));
    let before = this.#buckets[bucket] as number;
    if (before === slot) {
      this.#buckets[bucket] = this.#get(slot, CHAIN);
      return;
    }
    while (this.#get(before, CHAIN) !== slot) before = this.#get(before, CHAIN);
    this.#set(before, CHAIN, this.#get(slot, CHAIN));
  }

  #bucketOf(word: number): number {
    return Math.imul(word, this.#multiplier) >>> (Math.clz32(this.#buckets.length) + 1);
  }

  #get(slot: number, word: number): number {
    return this.#words[WORD_COUNT * slot + word] as number;
  }

  #set(slot: number, word: number, value: number): void {
    this.#words[WORD_COUNT * slot + word] = value;
  }
}
