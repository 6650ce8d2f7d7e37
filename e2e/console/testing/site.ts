/** Three real nodes and a browser. Script errors, CSP violations and foreign requests fail. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from '@jest/globals';
import { chromium } from 'playwright-core';
import type { Browser, Locator, Page } from 'playwright-core';
import { connect } from '../../../client/index.ts';
import type { Client } from '../../../client/index.ts';
import { waitFor } from '../../../scripts/tools/wait.ts';
import { Cluster } from '../../launcher/cluster.ts';

export const WAIT_MS_MAX = 60_000;
/** A folder that gets a picture of each page in both themes. */
const SCREENSHOTS = process.env['SCREENSHOTS'];

export class Site {
  cluster!: Cluster;
  client!: Client;
  page!: Page;
  directory = '';
  scheme = 'http';
  #browser!: Browser;
  readonly #problems: string[] = [];

  /** Registers the hooks of a test file. */
  constructor(
    settingsOf: (directory: string) => Promise<string[]> | string[] = () => [],
    { hasSpare = false } = {},
  ) {
    const cleanups: (() => unknown)[] = [];
    beforeAll(async () => {
      const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-console-'));
      this.directory = directory;
      cleanups.push(() => fs.rmSync(directory, { recursive: true }));
      this.#browser = await chromium.launch({
        executablePath: process.env['CHROMIUM'] ?? '/usr/bin/chromium',
        args: ['--disable-gpu'],
      });
      cleanups.push(() => this.#browser.close());
      this.cluster = await Cluster.start({
        nodesCount: 3,
        spareCount: Number(hasSpare),
        directory,
        settings: ['--http-api', ...(await settingsOf(directory))],
      });
      cleanups.push(() => this.cluster.end());
      this.client = await connect({ addresses: this.cluster.addresses, clientName: 'shop' });
      cleanups.push(() => this.client.abort());
      await waitFor(
        'three voters',
        WAIT_MS_MAX,
        async () => (await this.cluster.votersCount()) === 3,
      );
    });
    beforeEach(() => this.#newPage());
    afterEach(async () => {
      await this.page.context().close();
      expect([...this.#problems.splice(0), ...this.cluster.failures]).toEqual([]);
    });
    afterAll(async () => {
      for (const cleanup of cleanups.reverse()) await cleanup();
    });
  }

  async #newPage(): Promise<void> {
    const context = await this.#browser.newContext({
      viewport: { width: 1280, height: 800 },
      ignoreHTTPSErrors: true,
    });
    context.setDefaultTimeout(WAIT_MS_MAX);
    this.page = await context.newPage();
    this.page.on('pageerror', (error) => this.#problems.push(String(error.stack)));
    this.page.on(
      'console',
      (line) => /Content.Security.Policy/i.test(line.text()) && this.#problems.push(line.text()),
    );
    this.page.on(
      'request',
      (request) =>
        /^(blob:)?https?:\/\/(127\.0\.0\.1|\w+\.localhost):/.test(request.url()) ||
        this.#problems.push(request.url()),
    );
  }

  origin(index = 0): string {
    return `${this.scheme}://${this.cluster.nodes[index]!.httpAddress}`;
  }

  /** A request to the API that must succeed, such as `POST /topics`. */
  async api<Result>(line: string, body?: unknown): Promise<Result> {
    const [method = '', route = ''] = line.split(' ');
    const response = await fetch(`${this.origin()}/api/v1${route}`, {
      method,
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${line}: ${text}`);
    return JSON.parse(text || 'null') as Result;
  }

  async open(place: string): Promise<void> {
    await this.page.goto(`${this.origin()}/console/#${place}`);
  }

  /** Waits for a text, and reports the whole page if it does not come. */
  async sees(text: string | RegExp, within: Page | Locator = this.page): Promise<void> {
    await within
      .getByText(text)
      .first()
      .waitFor()
      .catch(async (cause: unknown) => {
        throw new Error(
          `No "${String(text)}" in:\n${await this.page.locator('body').innerText()}`,
          { cause },
        );
      });
  }

  async click(name: string, within: Page | Locator = this.page): Promise<void> {
    await within.getByRole('button', { name, exact: true }).last().click();
  }

  /** Fills fields by label, each in the topmost form that has it. */
  async fill(fields: Record<string, string>): Promise<void> {
    for (const [label, value] of Object.entries(fields)) {
      const field = this.page
        .locator('form')
        .getByLabel(label === 'confirm' ? /to confirm$/ : label, { exact: true })
        .last();
      const isChoice = await field.evaluate(
        (element: { tagName: string }) => element.tagName === 'SELECT',
      );
      await (isChoice ? field.selectOption(value) : field.fill(value));
    }
  }

  /** Opens a dialog, fills it, submits it, and waits until it has closed. */
  async act(button: string, fields: Record<string, string>): Promise<void> {
    await this.click(button);
    await this.fill(fields);
    await this.page.locator('dialog .primary').click();
    await this.page.locator('dialog').waitFor({ state: 'detached' });
  }

  async download(within: Page | Locator = this.page): Promise<{ name: string; bytes: Buffer }> {
    const [file] = await Promise.all([
      this.page.waitForEvent('download'),
      this.click('Download', within),
    ]);
    return { name: file.suggestedFilename(), bytes: fs.readFileSync(await file.path()) };
  }

  /** Checks that an element is wide enough to read, and needs no scrolling sideways. */
  async isOnScreen(element: Locator): Promise<void> {
    const { x, width } = (await element.first().boundingBox())!;
    expect(width).toBeGreaterThan(80);
    expect(x + width).toBeLessThanOrEqual(this.page.viewportSize()!.width);
  }

  /** Checks that a button ends within the window. */
  async needsNoScrolling(button: Locator): Promise<void> {
    await button.first().waitFor();
    const { x, width } = (await button.first().boundingBox())!;
    expect(x + width).toBeLessThanOrEqual(this.page.viewportSize()!.width);
  }

  /** Checks that the page fits its window, and takes its pictures if they are wanted. */
  async look(name: string): Promise<void> {
    for (const colorScheme of SCREENSHOTS === undefined ? [] : (['dark', 'light'] as const)) {
      await this.page.emulateMedia({ colorScheme });
      await this.page.screenshot({
        path: path.join(SCREENSHOTS!, `${name}-${colorScheme}.png`),
        animations: 'disabled',
      });
    }
    expect(await this.page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(
      true,
    );
  }
}
