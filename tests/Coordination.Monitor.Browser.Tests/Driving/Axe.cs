using Microsoft.Playwright;

namespace Coordination.Monitor.Browser.Tests.Driving;

/// <summary>The rules of accessibility a machine can check: WCAG 2.2 AA and axe's best practices.</summary>
internal static class Axe
{
    private const string Run = """
        async rules => {
          if (!('axe' in globalThis)) globalThis.__loadAxe()
          const result = await axe.run(document, {
            resultTypes: ['violations'],
            runOnly: rules ?? ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'],
          })
          return result.violations.map(violation =>
            `${violation.id} (${violation.impact}): ${violation.help}\n` + violation.nodes.slice(0, 4).map(node => `    ${node.target.join(' ')}  ${node.html.slice(0, 200)}\n      ${node.any.concat(node.all, node.none).map(check => check.message).join('; ').slice(0, 300)}`).join('\n'))
        }
        """;
    private static readonly string[] OfLook = ["color-contrast", "link-in-text-block", "target-size", "scrollable-region-focusable"];
    private static string? source;

    /// <summary>
    /// Adds axe to every document of a profile, as a function that the first check calls. V8 compiles such a script once per process, but an evaluated one once per
    /// document.
    /// </summary>
    public static async Task InstallAsync(IBrowserContext profile)
    {
        source ??= await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "axe.min.js"));
        await profile.AddInitScriptAsync($"globalThis.__loadAxe = () => {{\n{source}\n}}");
    }

    /// <summary>Only the rules that another theme or width can break where the page has passed them all.</summary>
    public static Task<string[]> ViolationsOfLookAsync(IPage page) => ViolationsAsync(page, OfLook);

    public static Task<string[]> ViolationsAsync(IPage page, string[]? rules = null) => page.EvaluateAsync<string[]>(Run, rules);

    public static async Task ShouldPassAsync(IPage page, string where)
    {
        var violations = await ViolationsAsync(page);
        Assert.True(violations.Length == 0, $"{where}:\n{string.Join("\n", violations)}");
    }
}
