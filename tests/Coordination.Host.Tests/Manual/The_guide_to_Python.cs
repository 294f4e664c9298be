using Coordination.Testing;

namespace Coordination.Host.Tests.Manual;

/// <summary>Follows docs/guides/python.md in an empty folder. The SDK comes from a wheel, and its dependencies from the tests' own Python.</summary>
[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class The_guide_to_Python
{
    [Theory, InlineData(ShellKind.Bash), InlineData(ShellKind.Zsh), InlineData(ShellKind.PowerShell)]
    public async Task Leads_to_an_agent_that_asks_a_real_model_once_and_pays_once_although_it_is_killed(ShellKind shell)
    {
        using var guide = new SdkGuide(
            "docs/guides/python.md",
            PythonEnvironment.Interpreter,
            new(StringComparer.Ordinal) { ["PIP_NO_INDEX"] = "1" },
            shell
        );
        using var terminal = guide.Open();
        var sdk = Path.Combine(ManualBlock.Root, "sdks/python");
        await guide.RunAsync($"python3 -m pip wheel --no-deps --no-build-isolation --wheel-dir .. '{sdk}'");
        var install = guide.Next(
            "pip install",
            ("CLONE/sdks/python", "--find-links .. coordination-agents"),
            ("-m venv", "-m venv --system-site-packages")
        );
        await SdkGuide.TypeAsync(terminal, install);

        await guide.ShouldAskOnceAndPayOnceAsync(terminal, activation: install.Split('\n')[1]);

        (await SdkGuide.TypeAsync(terminal, guide.Next("pytest"))).ShouldContain("1 passed");
        guide.Untyped.ShouldBeEmpty();
    }
}
