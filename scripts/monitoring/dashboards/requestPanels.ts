/** The rate, queue time and service time of each type of request. */
import { graph } from './panel.ts';
import { ofCluster, rate } from './selectors.ts';

function byType(counter: string): string {
  return `sum by (type) (${rate(ofCluster(counter))})`;
}

const REQUESTS = byType('walrus_requests_total');

export const REQUEST_PANELS = [
  graph({
    title: 'Requests by type',
    description: 'Requests completed. `walrus top` shows who sends them.',
    unit: 'reqps',
    width: 8,
    queries: [{ expr: REQUESTS, legend: '{{type}}' }],
  }),
  graph({
    title: 'Queue time',
    description:
      'The mean time that a request waits behind other clients. The alert fires above 1 s.',
    unit: 's',
    width: 8,
    queries: [
      { expr: `${byType('walrus_request_queue_seconds_total')} / ${REQUESTS}`, legend: '{{type}}' },
    ],
  }),
  graph({
    title: 'Service time',
    description: 'The mean time of a request without its queue time. It includes long polls.',
    unit: 's',
    width: 8,
    queries: [
      {
        expr: `${byType('walrus_request_service_seconds_total')} / ${REQUESTS}`,
        legend: '{{type}}',
      },
    ],
  }),
];
