using System.Diagnostics;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Mcp.Tests;

[Trait("tier", "wide")]
public sealed class When_a_worker_is_killed
{
    [Fact]
    public async Task After_a_call_of_the_public_server_the_call_is_not_repeated()
    {
        await using var site = new Site();
        var everything = Path.Combine(Site.Servers, "node_modules", "@modelcontextprotocol", "server-everything", "dist", "index.js");
        File.Exists(everything).ShouldBeTrue($"Run `npm ci` in {Site.Servers}.");
        // tee keeps everything that the server is sent.
        using var pin = Start(
            site,
            "coordination.dll",
            "mcp",
            "pin",
            "mail",
            "--",
            "sh",
            "-c",
            "tee -a wire.log | node \"$0\" stdio",
            everything
        );
        (await OutputAsync(pin)).ShouldContain("added get-sum: proposed class: pure");
        site.Set("get-sum", """{"class":"irreversible"}""");
        var (afterCall, run) = (new TaskCompletionSource(), $"{Guid.NewGuid()}");
        var killed = new TaskCompletionSource();
        await using var provider = ScriptedProvider.Start(
            async (request, token) =>
            {
                if (request.ToolCalls is not [var call])
                {
                    return Reply.ToolCall("mail_get-sum", """{"a":2,"b":3}""");
                }

                afterCall.TrySetResult();
                await killed.Task.WaitAsync(token);
                return Reply.Text(call.Result);
            }
        );

        using (var first = Start(site, "Coordination.Mcp.Worker.dll", $"{provider.Endpoint}", run))
        {
            await KillAfterAsync(first, afterCall.Task.WaitAsync(Site.MaxWait));
            killed.SetResult();
        }

        using var second = Start(site, "Coordination.Mcp.Worker.dll", $"{provider.Endpoint}", run);

        (await OutputAsync(second)).ShouldBe("""completed {"text":"The sum of 2 and 3 is 5."}""");
        site.Log("wire").Count(message => $"{message["method"]}" == "tools/call").ShouldBe(1);
        provider.Refusals.ShouldBeEmpty();
    }

    [Fact]
    public async Task In_a_call_a_person_is_asked_and_the_server_ends_with_its_children()
    {
        await using var site = new Site();
        await site.McpAsync("pin", "mail", "--", "node", Site.Script);
        await using var provider = Site.Model([new ToolCallItem("mail_send", """{"to":"ada","act":"fork"}""")]);
        var run = $"{Guid.NewGuid()}";

        using (var first = Start(site, "Coordination.Mcp.Worker.dll", $"{provider.Endpoint}", run))
        {
            await KillAfterAsync(first, Eventually.Until(() => site.Log("forks").Count == 1, Site.MaxWait, "the call"));
        }

        using var second = Start(site, "Coordination.Mcp.Worker.dll", $"{provider.Endpoint}", run);

        (await OutputAsync(second)).ShouldStartWith("Did mcp:mail/send@1 happen?");
        site.Calls.Count.ShouldBe(1);
        // Only Linux gives the server a process group of its own.
        var ended = OperatingSystem.IsLinux() ? site.Log("starts") : [.. site.Log("starts").SkipLast(1)];
        await Eventually.Until(() => !ended.Any(Site.IsRunning), Site.MaxWait, "the server to end");
    }

    private static Process Start(Site site, string program, params string[] arguments) =>
        Process.Start(
            new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, program), .. arguments])
            {
                WorkingDirectory = site.Folder,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;

    private static async Task<string> OutputAsync(Process process)
    {
        var output = process.StandardOutput.ReadToEndAsync();
        await KillAfterAsync(process, process.WaitForExitAsync().WaitAsync(Site.MaxWait));
        return (await output).Trim();
    }

    private static async Task KillAfterAsync(Process process, Task moment)
    {
        try
        {
            await moment;
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }
}
