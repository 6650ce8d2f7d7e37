/** Every release and its commit, the oldest first. */
export const RELEASES = {
  '0.1.0': '6460b86b1a735d48a0273ec7ed7922b25b1d4243',
  '0.2.0': 'f9ea5bda8cb4515736163a7b497cc0ce8ebfd79a',
  '0.3.0': '6f6afce933bb87944bca76b4546031dddfcb1b79',
  '0.4.0': 'eb37fb099c69876e26df440f17f42bf757db8f6f',
  '0.5.0': 'd1bcb19b35e0bbe1d4f83120b7ace5bd38e182f5',
  '0.6.0': '16978587542d318e4c5e32f4963f892018b29940',
  '0.7.0': '575786634109c982f062769dfeaf0e879ae63e29',
  '0.8.0': '793d626893643b62c2cbe26b07bc67ea7fb94335',
  '0.9.0': 'f17f6e4a03cc134c53d125fd1d8f564096cb7be0',
  '0.10.0': 'ba68d927c416ce26ae2f8e7790493a72d369f468',
} as const;
