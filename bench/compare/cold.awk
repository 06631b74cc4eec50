# Prints the lines of bench/compare/cold as a table, and draws the writes into the file named by the variable picture.
# Columns of the input: system, writes|reads, second, rate, p99 in ms, failures.
!($1 in failed) { systems[++count] = $1 }
{
  cell = $1 SUBSEP $2 SUBSEP $3
  if (!rounds[cell]++ || $4 < low[cell]) low[cell] = $4
  if ($4 > high[cell]) high[cell] = $4
  sum[cell] += $4
  failed[$1] += $6
  if ($2 == "writes" && $3 > last) last = $3
  if ($2 == "writes" && $4 > top) top = $4
}

function spread(name, work, second,    cell) {
  cell = name SUBSEP work SUBSEP second
  if (!rounds[cell]) return "–"
  return rounds[cell] == 1 ? low[cell] : low[cell] " to " high[cell]
}

function label(x, y, style, text) {
  printf "<text x='%d' y='%d' %s>%s</text>\n", x, y, style, text >picture
}

function draw(    i, second, points, y, colors, step) {
  split("#555555 #0b5cad #b35900 #1a7f37 #8250df", colors)
  step = 1000 * (int(top / 5000) + 1)
  print "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 760 370' font-family='sans-serif' font-size='12'>" >picture
  print "<rect width='760' height='370' fill='white'/>" >picture
  label(16, 24, "font-size='15'", "HTTP writes a second after a start, mean of the rounds")
  for (i = 0; i <= 5; i++) {
    printf "<path d='M60 %d h600' stroke='#dddddd'/>\n", 340 - 58 * i >picture
    label(54, 344 - 58 * i, "text-anchor='end'", i * step)
  }
  for (second = 0; second <= last; second += 10) label(60 + 600 * second / last, 358, "text-anchor='middle'", second " s")
  for (i = 1; i <= count; i++) {
    points = ""
    for (second = 10; rounds[systems[i], "writes", second]; second += 10) {
      y = sum[systems[i], "writes", second] / rounds[systems[i], "writes", second]
      points = points sprintf("%d,%d ", 60 + 600 * (second - 5) / last, 340 - 58 * y / step)
    }
    printf "<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>\n", points, colors[i] >picture
    label(675, 36 + 18 * i, "fill='" colors[i] "'", systems[i])
  }
  print "</svg>" >picture
}

END {
  printf "| a second | writes, 0–10 s | 20–30 s | 50–60 s | %d–%d s | then reads | failed |\n", last - 10, last
  print "| --- | ---: | ---: | ---: | ---: | ---: | ---: |"
  for (n = 1; n <= count; n++) {
    s = systems[n]
    printf "| %s | %s | %s | %s | %s | %s | %d |\n", s, spread(s, "writes", 10), spread(s, "writes", 30),
      spread(s, "writes", 60), spread(s, "writes", last), spread(s, "reads", 20), failed[s]
  }
  draw()
}
