// Divides a rectangle into tiles whose areas follow some weights. Pure.

/** The most oblong tile of a strip along a side, as its long side over its short one. */
function worstShape(areas, side) {
  const thickness = areas.reduce((sum, area) => sum + area, 0) / side;
  return Math.max(...areas.map((area) => Math.max(thickness ** 2 / area, area / thickness ** 2)));
}

/**
 * Fills strips along the shorter side, each for as long as that makes its tiles squarer.
 *
 * @param weights above 0, the largest first
 * @returns one {x, y, width, height} for each weight
 */
export function tiles(weights, width, height) {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const areas = weights.map((weight) => (weight / total) * width * height);
  const placed = [];
  const free = { x: 0, y: 0, width, height };
  while (placed.length < areas.length) {
    const [along, length, across, breadth] = free.width > free.height ? ['y', 'height', 'x', 'width'] : ['x', 'width', 'y', 'height'];
    const strip = [areas[placed.length]];
    for (const area of areas.slice(placed.length + 1)) {
      if (worstShape([...strip, area], free[length]) > worstShape(strip, free[length])) {
        break;
      }
      strip.push(area);
    }
    const thickness = strip.reduce((sum, area) => sum + area, 0) / free[length];
    let at = free[along];
    for (const area of strip) {
      placed.push({ [along]: at, [length]: area / thickness, [across]: free[across], [breadth]: thickness });
      at += area / thickness;
    }
    free[across] += thickness;
    free[breadth] -= thickness;
  }
  return placed;
}
