package dev.flotilla.system.e2e;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.interactions.Actions;

/**
 * Automated checks of the Web Content Accessibility Guidelines 2.2: text contrast (1.4.3, level
 * AA), keyboard access to every control (2.1.1), visible focus (2.4.7), and names of controls
 * (4.1.2).
 */
final class Accessibility {
  /** More presses of Tab than there are controls on the page. */
  private static final int MAX_STOPS = 500;

  /**
   * A script that finds low-contrast text, blending its colour over its backgrounds as the browser
   * does. Skips invisible text, and disabled controls, which the guidelines exempt.
   */
  private static final String TOO_FAINT =
      """
      const canvas = document.createElement('canvas');
      canvas.width = canvas.height = 1;
      const pen = canvas.getContext('2d', {willReadFrequently: true});
      const blend = (colours) => {
        pen.clearRect(0, 0, 1, 1);
        for (const [colour, alpha] of colours) {
          pen.globalAlpha = alpha;
          pen.fillStyle = colour;
          pen.fillRect(0, 0, 1, 1);
        }
        return [...pen.getImageData(0, 0, 1, 1).data].slice(0, 3);
      };
      const luminance = (rgb) => {
        const [r, g, b] = rgb.map((v) => v / 255).map((v) => v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4);
        return 0.2126 * r + 0.7152 * g + 0.0722 * b;
      };
      const found = [];
      let looked = 0;
      for (const element of document.querySelectorAll('body *')) {
        const own = [...element.childNodes].filter((n) => n.nodeType === 3).map((n) => n.data.trim()).join(' ').trim();
        const text = own || (element.matches('input, textarea') ? element.value : '');
        if (!text || !element.checkVisibility({opacityProperty: true, visibilityProperty: true})) continue;
        if (element.closest(':disabled, [aria-disabled=true], [aria-hidden=true]')) continue;
        const box = element.getBoundingClientRect();
        if (box.width <= 1 || box.height <= 1) continue; // for screen readers only
        const style = getComputedStyle(element);
        const behind = [];
        let opacity = 1;
        for (let at = element; at; at = at.parentElement) {
          const s = getComputedStyle(at);
          behind.unshift([s.backgroundColor, 1]);
          opacity *= Number(s.opacity);
        }
        behind.unshift(['white', 1]);
        const back = luminance(blend(behind));
        const front = luminance(blend([...behind, [element instanceof SVGElement ? style.fill : style.color, opacity]]));
        const contrast = (Math.max(back, front) + 0.05) / (Math.min(back, front) + 0.05);
        const size = parseFloat(style.fontSize);
        const large = size >= 24 || (size >= 18.66 && Number(style.fontWeight) >= 700);
        looked += 1;
        if (contrast < (large ? 3 : 4.5)) {
          found.push(`${contrast.toFixed(2)}: "${text.slice(0, 40)}" in ${element.tagName}.${element.getAttribute('class') ?? ''}`);
        }
      }
      return looked === 0 ? ['there is no text at all'] : found;
      """;

  private static final String NOTE_FOCUS =
      """
      const at = document.activeElement;
      if (!at || at === document.body) return ''; // between the last one and the first
      if (at.dataset.tabbed) return null;
      at.dataset.tabbed = 'yes';
      const s = getComputedStyle(at);
      const shown = (s.outlineStyle !== 'none' && parseFloat(s.outlineWidth) > 0) || s.boxShadow !== 'none';
      return shown ? '' : 'no sign of focus on ' + at.outerHTML.slice(0, 120);
      """;

  /**
   * A script that lists the controls before tabbing starts, because a later warning may add buttons
   * where the focus has already passed.
   */
  private static final String NOTE_CONTROLS =
      """
      window.controls = [...document.querySelectorAll('button, input, textarea, select, a[href], summary')]
          .filter((control) => control.checkVisibility({visibilityProperty: true}));
      """;

  private static final String NOT_REACHED =
      """
      const found = [];
      for (const control of window.controls) {
        if (!control.dataset.tabbed && control.tabIndex >= 0 && !control.matches(':disabled')
            && control.checkVisibility({visibilityProperty: true})
            && !(control.type === 'radio' && !control.checked)) {
          found.push('not reached: ' + control.outerHTML.slice(0, 120));
        }
      }
      document.querySelectorAll('[data-tabbed]').forEach((each) => delete each.dataset.tabbed);
      return found;
      """;

  private Accessibility() {}

  /** Returns the texts with a contrast ratio below 4.5, or below 3 for large text. */
  static List<String> tooFaint(ChromeDriver browser) {
    return texts(browser.executeScript(TOO_FAINT));
  }

  /** Returns the controls that Tab does not reach, or that show no focus indicator. */
  static List<String> notForKeyboards(ChromeDriver browser) {
    List<String> found = new ArrayList<>();
    browser.executeScript(NOTE_CONTROLS);
    for (int i = 0; i < MAX_STOPS; i++) {
      new Actions(browser).sendKeys(Keys.TAB).perform();
      Object complaint = browser.executeScript(NOTE_FOCUS);
      if (complaint == null) {
        break;
      }
      if (!complaint.equals("")) {
        found.add(complaint.toString());
      }
    }
    found.addAll(texts(browser.executeScript(NOT_REACHED)));
    return found;
  }

  /**
   * Returns the controls without an accessible name. Adds the names that it reads to {@code names},
   * and reads none twice.
   */
  static List<String> withoutName(ChromeDriver browser, Map<WebElement, String> names) {
    String shown =
        "return [...document.querySelectorAll('button, input, textarea, select, a[href]')]"
            + ".filter((control) => control.checkVisibility())";
    return ((List<?>) browser.executeScript(shown))
        .stream()
            .map(WebElement.class::cast)
            .filter(each -> names.computeIfAbsent(each, WebElement::getAccessibleName).isBlank())
            .filter(WebElement::isDisplayed)
            .map(control -> control.getDomProperty("outerHTML"))
            .toList();
  }

  private static List<String> texts(Object list) {
    return ((List<?>) list).stream().map(String::valueOf).toList();
  }
}
