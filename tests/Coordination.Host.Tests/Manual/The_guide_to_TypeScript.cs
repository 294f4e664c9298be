using Coordination.Testing;

namespace Coordination.Host.Tests.Manual;

/// <summary>Follows docs/guides/typescript.md in an empty folder, on the oldest supported Node.js. The SDK comes from its packed file.</summary>
[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class The_guide_to_TypeScript
{
    [Theory, InlineData(ShellKind.Bash), InlineData(ShellKind.Zsh), InlineData(ShellKind.PowerShell)]
    public async Task Leads_to_an_agent_that_asks_a_real_model_once_and_pays_once_although_it_is_killed(ShellKind shell)
    {
        using var guide = new SdkGuide(
            "docs/guides/typescript.md",
            NodeEnvironment.Current,
            new(StringComparer.Ordinal)
            {
                ["NO_COLOR"] = "1",
                ["npm_config_audit"] = "false",
                ["npm_config_prefer_offline"] = "true",
            },
            shell
        );
        using var terminal = guide.Open();
        // `npm ci` deletes node_modules, which other tests use in the real clone.
        await guide.RunAsync($"tar -c -C '{ManualBlock.Root}' --exclude node_modules --exclude dist sdks/typescript | tar -x -C ..");
        await SdkGuide.TypeAsync(terminal, guide.Next("npm pack", ("CLONE/", "../")));

        await guide.ShouldAskOnceAndPayOnceAsync(terminal);

        (await SdkGuide.TypeAsync(terminal, guide.Next("vitest"))).ShouldContain("1 passed");
        guide.Untyped.ShouldBeEmpty();
        // Neither Node.js nor Vitest checks types.
        await guide.RunAsync(
            "../sdks/typescript/node_modules/.bin/tsc --noEmit --strict --skipLibCheck --module nodenext --allowImportingTsExtensions "
                + "--typeRoots ../sdks/typescript/node_modules/@types --types node agent.test.ts"
        );
    }
}
