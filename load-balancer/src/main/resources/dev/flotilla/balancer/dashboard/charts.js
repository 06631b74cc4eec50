// Operations per second and latency over a range that the user chooses, drawn by uPlot.

import { byId, h, s, setAttr, setText, show } from './dom.js';
import { clock, integer, micros, rate } from './format.js';
import { store, stored } from './storage.js';
import uPlot from './vendor/uPlot.esm.js';

const STORED_RANGE = 'flotilla.range';
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900];
const DEFAULT_RANGE_SECONDS = 300;

/** Lines differ in dash as well as in colour. */
const RATE_LINES = [
  { name: 'reads', colour: '--line-1', dash: [], filled: true },
  { name: 'writes', colour: '--line-2', dash: [8, 4] },
  { name: 'direct to nodes', colour: '--line-3', dash: [2, 3], hiddenAtZero: true },
  { name: 'failed', colour: '--line-bad', dash: [4, 2], hiddenAtZero: true },
];

const LATENCY_LINES = [
  { name: 'p50', colour: '--line-1', dash: [], filled: true },
  { name: 'p99', colour: '--line-2', dash: [8, 4] },
  { name: 'p99.9', colour: '--line-3', dash: [2, 3] },
];

let colours = null;

/** A colour of the theme; the canvas does not know CSS variables. */
function colour(name) {
  colours ??= getComputedStyle(document.documentElement);
  return colours.getPropertyValue(name).trim();
}

/** Labels for the time axis. */
function times(u, splits) {
  return splits.map((seconds) => clock(seconds * 1000));
}

function axis(values, size) {
  return {
    stroke: () => colour('--muted'),
    grid: { stroke: () => colour('--grid'), width: 1 },
    ticks: { show: false },
    font: '11px system-ui, sans-serif',
    values,
    ...size,
  };
}

/** The chosen range up to the newest value, or as much of it as has values. Pure. */
export function timeRange(known, rangeSeconds) {
  const end = known.at(-1) ?? Date.now() / 1000;
  return [Math.min(end - 1, Math.max(known[0] ?? end, end - rangeSeconds)), end];
}

/** From 0 to 10 % above the maximum. Pure. */
export function rateRange(u, min, max) {
  return [0, max === null || max < 1 ? 1 : max * 1.1];
}

/** Whole powers of ten around the values, in microseconds. Pure. */
export function latencyRange(u, min, max) {
  if (min === null || max === null || max <= 0) {
    return [100, 10_000];
  }
  const low = 10 ** Math.floor(Math.log10(Math.max(1, min)));
  const high = 10 ** Math.ceil(Math.log10(Math.max(1, max)));
  return [low, high > low ? high : low * 10];
}

function powersOfTen(u, axisIndex, min, max) {
  return Array.from({ length: Math.round(Math.log10(max / min)) + 1 }, (_, i) => min * 10 ** i);
}

/** A chart with a legend of its own, which shows the newest values or those under the pointer. */
class Chart {
  #plot;
  #lines;
  #word;
  #values = [];
  #at;
  #history;
  #box;
  #span;

  constructor(box, legend, lines, history, word, yScale, yAxis, drawOutages, rangeSeconds) {
    this.#box = box;
    this.#span = () => timeRange(history.columns[0], rangeSeconds()).reduce((from, to) => to - from);
    this.#lines = lines;
    this.#history = history;
    this.#word = word;
    this.#at = h('li', { class: 'legend-at' });
    for (const line of lines) {
      const value = h('strong', { class: 'legend-value' });
      this.#values.push(value);
      legend.append(h('li', {}, sample(line), h('span', { text: line.name }), value));
    }
    legend.prepend(this.#at);
    this.#plot = new uPlot(
      {
        ...this.#size(),
        padding: [14, 26, 0, 0],
        legend: { show: false },
        cursor: { drag: { x: false, y: false, setScale: false }, y: false, sync: { key: 'charts' } },
        scales: { x: { time: true, range: () => timeRange(history.columns[0], rangeSeconds()) }, y: yScale },
        axes: [
          axis(times, { space: 90, size: 24, incrs: TIME_STEPS, grid: { show: false } }),
          axis(yAxis, { space: 28, size: 54, ...(yScale.distr === 3 ? { splits: powersOfTen } : {}) }),
        ],
        series: [
          {},
          ...lines.map((line) => ({
            label: line.name,
            stroke: (plot, index) =>
              line.hiddenAtZero && !plot.data?.[index]?.some((value) => value > 0) ? 'transparent' : colour(line.colour),
            fill: line.filled ? () => `${colour(line.colour)}1f` : undefined,
            dash: line.dash,
            width: 1.5,
            spanGaps: false,
            points: { show: false },
          })),
        ],
        hooks: { setCursor: [() => this.#drawLegend()], drawClear: [drawOutages] },
      },
      history.columns,
      box,
    );
    new ResizeObserver(() => this.#resize()).observe(box);
  }

  /** The box has no size while another page is shown. */
  #size() {
    return { width: Math.max(240, this.#box.clientWidth), height: Math.max(90, this.#box.clientHeight) };
  }

  #resize() {
    this.#plot.setSize(this.#size());
  }

  update() {
    this.#plot.setData(this.#history.columns);
    this.#box.dataset.points = this.#history.columns[0].length;
    this.#box.dataset.seconds = Math.round(this.#span());
    this.#drawLegend();
  }

  /** Draws in the theme's new colours. */
  repaint() {
    this.#plot.redraw(false, true);
  }

  #drawLegend() {
    // uPlot calls the cursor hook from its constructor.
    if (this.#plot === undefined) {
      return;
    }
    const columns = this.#history.columns;
    const newest = columns[0].length - 1;
    const pointed = this.#plot.cursor.idx;
    const isPointed = typeof pointed === 'number' && pointed <= newest;
    const at = isPointed ? pointed : newest;
    this.#lines.forEach((line, i) => {
      show(this.#values[i].parentElement, !line.hiddenAtZero || columns[i + 1].some((value) => value > 0));
      setText(this.#values[i], at < 0 ? '–' : this.#word(columns[i + 1][at]));
    });
    setText(this.#at, isPointed ? `at ${clock(columns[0][at] * 1000)}` : '');
  }
}

/** A short piece of a line, for the legend. */
function sample(line) {
  const root = s(
    'svg',
    { class: 'line-sample', viewBox: '0 0 18 8', width: 18, height: 8, 'aria-hidden': 'true' },
    s('line', {
      x1: 0,
      y1: 4,
      x2: 18,
      y2: 4,
      'stroke-dasharray': line.dash.length === 0 ? null : line.dash.join(' '),
    }),
  );
  root.classList.add(line.colour.slice(2));
  return root;
}

export class ChartsView {
  #charts;
  #seen = 0;
  #buttons = [...byId('chart-range').querySelectorAll('button')];
  #rangeSeconds = DEFAULT_RANGE_SECONDS;

  constructor(state) {
    const rangeSeconds = () => this.#rangeSeconds;
    /** Marks the times in which a group took no writes. */
    const drawOutages = (u) => {
      const { left, top, width, height } = u.bbox;
      const x = (at) => Math.min(left + width, Math.max(left, u.valToPos(at / 1000, 'x', true)));
      u.ctx.save();
      u.ctx.fillStyle = colour('--bad-back');
      state.moments.forEach(({ at, lost }, i) => {
        if (lost.size > 0) {
          const from = x(at);
          const to = x(state.moments[i + 1]?.at ?? at);
          u.ctx.fillRect(from, top, to > left ? Math.max(1, to - from) : 0, height);
        }
      });
      u.ctx.restore();
    };
    this.#charts = [
      new Chart(
        byId('chart-rate'),
        byId('chart-rate-legend'),
        RATE_LINES,
        state.rates,
        rate,
        { range: rateRange },
        (u, splits) => splits.map((value) => (Number.isInteger(value) ? integer(value) : rate(value))),
        drawOutages,
        rangeSeconds,
      ),
      new Chart(
        byId('chart-latency'),
        byId('chart-latency-legend'),
        LATENCY_LINES,
        state.latency,
        micros,
        { distr: 3, log: 10, range: latencyRange },
        (u, splits) => splits.map((value) => (value === null ? '' : micros(value))),
        drawOutages,
        rangeSeconds,
      ),
    ];
    for (const button of this.#buttons) {
      button.addEventListener('click', () => {
        store(STORED_RANGE, button.dataset.seconds);
        this.#choose(button.dataset.seconds);
      });
    }
    this.#choose(stored(STORED_RANGE));
  }

  #choose(seconds) {
    const isOffered = this.#buttons.some((button) => button.dataset.seconds === seconds);
    this.#rangeSeconds = isOffered ? Number(seconds) : DEFAULT_RANGE_SECONDS;
    this.#buttons.forEach((button) => setAttr(button, 'aria-pressed', Number(button.dataset.seconds) === this.#rangeSeconds));
    this.#charts.forEach((chart) => chart.update());
  }

  update(state) {
    const columns = state.rates.columns[0];
    const newest = columns.length === 0 ? 0 : columns[columns.length - 1];
    if (newest !== this.#seen) {
      this.#seen = newest;
      show(byId('outage-note'), state.moments.some(({ at, lost }) => lost.size > 0 && at / 1000 > newest - this.#rangeSeconds));
      this.#charts.forEach((chart) => chart.update());
    }
  }

  /** The theme changed. */
  repaint() {
    colours = null;
    this.#charts.forEach((chart) => chart.repaint());
  }
}
