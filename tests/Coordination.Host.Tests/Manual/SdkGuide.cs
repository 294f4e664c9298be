using System.Text.Json;
using Coordination.Packages.Tests;
using Coordination.Testing;

namespace Coordination.Host.Tests.Manual;

/// <summary>An SDK's guide, followed in an empty folder. Each guide has the same agent, whose refund waits for an approval.</summary>
/// <param name="page">The guide, from the repository's root.</param>
/// <param name="runtime">The language's interpreter, whose folder goes on the path.</param>
/// <param name="variables">Further variables of each terminal.</param>
/// <param name="shell">The reader's shell.</param>
internal sealed class SdkGuide(string page, string runtime, Dictionary<string, string> variables, ShellKind shell) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("coordination-guide-");
    private readonly Queue<ManualBlock> commands = new(ManualBlock.Of(page).Where(block => block.Mark == ManualBlock.SdkCommands));
    private readonly int port = FreePort.Next();
    private readonly int standInPort = FreePort.Next();

    public IEnumerable<ManualBlock> Untyped => commands;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Folder => Path.Combine(root.FullName, "shop");

    public static Task<string> TypeAsync(Terminal terminal, string block) => terminal.TypeAsync(block + "\necho ''\n", MaxWait, Cancel);

    public void Dispose() => root.Delete(recursive: true);

    /// <summary>The page's next block of commands, with the test's own places.</summary>
    public string Next(string containing, params (string Written, string Typed)[] places)
    {
        var block = commands.Dequeue();
        block.Text.ShouldContain(containing, Case.Sensitive, $"{block.Place} is new: type it in this test");
        return places
            .Prepend((Written: ":5080/", Typed: $":{port}/"))
            .Aggregate(block.For(shell), (text, place) => text.Replace(place.Written, place.Typed, StringComparison.Ordinal));
    }

    public Terminal Open() => Open(shell);

    /// <summary>Runs commands of the test itself, in bash.</summary>
    public async Task RunAsync(string commands)
    {
        using var bash = Open(ShellKind.Bash);
        await TypeAsync(bash, commands);
    }

    private Terminal Open(ShellKind kind) =>
        new(
            Directory.CreateDirectory(Folder).FullName,
            new Dictionary<string, string>(variables, StringComparer.Ordinal)
            {
                ["PATH"] = $"{AppContext.BaseDirectory}:{Path.GetDirectoryName(runtime)}:{Environment.GetEnvironmentVariable("PATH")}",
            },
            kind
        );

    /// <summary>Writes the page's files, and runs its agent. Each terminal for <c>dev</c> begins with <paramref name="activation"/>.</summary>
    public async Task ShouldAskOnceAndPayOnceAsync(Terminal terminal, string activation = "")
    {
        await using var model = await LlamaServer.StartAsync([], Cancel);
        foreach (var file in ManualBlock.Of(page).Where(block => block.FileName is not null))
            await File.WriteAllTextAsync(Path.Combine(Folder, file.FileName!), file.Text, Cancel);
        var written = Next("coordination dev", ("dev --", $"dev --port {port} --"));
        var dev = written.Replace("http://127.0.0.1:8089/", $"{model.Endpoint}", StringComparison.Ordinal);
        var submit = Next("/agents/support/runs");

        JsonElement waiting;
        using (await StartAsync($"{activation}\n{dev}"))
            waiting = JsonElement.Parse(await TypeAsync(terminal, submit));
        waiting.GetProperty("needsPerson").GetBoolean().ShouldBeTrue($"{waiting}");
        var draft = waiting.GetProperty("questions")[0].GetProperty("subject").GetProperty("draft").GetString();
        var asked = await model.CountersAsync(Cancel);
        asked.OutputTokens.ShouldBeGreaterThan(0);
        File.Exists(Path.Combine(Folder, "refunds.txt")).ShouldBeFalse();

        using (await StartAsync($"{activation}\n{dev}"))
        {
            var lines = Next("runs answer", ("RUN", waiting.GetProperty("id").GetString()!)).Split('\n');
            await TypeAsync(terminal, lines[0]);
            // The request returns at once until the host has taken the answer.
            JsonElement ended = default;
            await Eventually.Until(
                async () => !(ended = JsonElement.Parse(await TypeAsync(terminal, lines[1]))).GetProperty("needsPerson").GetBoolean(),
                MaxWait,
                "the run to go on",
                Cancel
            );
            ended.GetProperty("status").GetString().ShouldBe("completed", $"{ended}");
            ended.GetProperty("output").GetProperty("text").GetString().ShouldBe(draft);
        }

        (await model.CountersAsync(Cancel)).ShouldBe(asked);
        (await File.ReadAllLinesAsync(Path.Combine(Folder, "refunds.txt"), Cancel)).ShouldHaveSingleItem().ShouldEndWith(" 4900");

        await ShouldAskTheStandInAsync(terminal, $"{activation}\n{written}", submit);
    }

    private async Task ShouldAskTheStandInAsync(Terminal terminal, string dev, string submit)
    {
        var standIn = ManualBlock.Of(page).Single(block => block.FileName?.StartsWith("model.", StringComparison.Ordinal) == true);
        string OnFreePort(string text) => text.Replace("8089", $"{standInPort}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(Folder, standIn.FileName!), OnFreePort(standIn.Text), Cancel);
        using var model = Open();
        model.Leave($"{Path.GetFileName(runtime)} {standIn.FileName}");

        using (await StartAsync(OnFreePort(dev)))
            (await TypeAsync(terminal, submit)).ShouldContain("We are sorry.");
    }

    /// <summary>Disposing the terminal kills its processes with SIGKILL.</summary>
    private async Task<Terminal> StartAsync(string dev)
    {
        var terminal = Open();
        try
        {
            terminal.Leave(dev);
            await Eventually.Until(() => terminal.Output.Contains("curl ") || terminal.Output.Contains("@end"), MaxWait, "dev", Cancel);
            terminal.ShouldHaveNoFailure();
            return terminal;
        }
        catch
        {
            terminal.Dispose();
            throw;
        }
    }
}
