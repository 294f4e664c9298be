using System.Text.Json;
using Coordination.Packages.Tests;
using Coordination.Testing;

namespace Coordination.Host.Tests.Manual;

/// <summary>Follows docs/guides/python.md in an empty folder. The SDK comes from a wheel, and its dependencies from the tests' own Python.</summary>
[Trait("needs", "model-server"), Trait("long", "models")]
public sealed class The_guide_to_Python : IDisposable
{
    private const string Page = "docs/guides/python.md";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("coordination-python-");
    private readonly Queue<ManualBlock> commands = new(ManualBlock.Of(Page).Where(block => block.Mark == ManualBlock.SdkCommands));
    private readonly int port = FreePort.Next();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Folder => Path.Combine(root.FullName, "shop");

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public async Task Leads_to_an_agent_that_asks_a_real_model_once_and_pays_once_although_it_is_killed()
    {
        await using var model = await LlamaServer.StartAsync([], Cancel);
        Directory.CreateDirectory(Folder);
        using var terminal = Open();
        var sdk = Path.Combine(ManualBlock.Root, "sdks/python");
        await TypeAsync(terminal, $"python3 -m pip wheel --no-deps --no-build-isolation --wheel-dir .. '{sdk}'");
        await TypeAsync(terminal, Next("pip install", ("CLONE/sdks/python", "../*.whl"), ("-m venv", "-m venv --system-site-packages")));
        foreach (var file in ManualBlock.Of(Page).Where(block => block.FileName is not null))
            await File.WriteAllTextAsync(Path.Combine(Folder, file.FileName!), file.Text, Cancel);
        var dev = Next("coordination dev", ("http://127.0.0.1:8089/", $"{model.Endpoint}"), ("dev --", $"dev --port {port} --"));

        JsonElement waiting;
        using (await StartAsync(dev))
            waiting = JsonElement.Parse(await TypeAsync(terminal, Next("/agents/support/runs")));
        var draft = waiting.GetProperty("questions")[0].GetProperty("subject").GetProperty("draft").GetString();
        var asked = await model.CountersAsync(Cancel);
        asked.OutputTokens.ShouldBeGreaterThan(0);
        File.Exists(Path.Combine(Folder, "refunds.txt")).ShouldBeFalse();

        using (await StartAsync(dev))
        {
            var lines = Next("runs answer", ("RUN", waiting.GetProperty("id").GetString()!)).Split('\n');
            await TypeAsync(terminal, lines[0]);
            // The request returns at once until the host has taken the answer.
            JsonElement ended = default;
            await Eventually.Until(
                async () => !(ended = JsonElement.Parse(await TypeAsync(terminal, lines[1]))).GetProperty("needsPerson").GetBoolean(),
                Patience,
                "the run to go on",
                Cancel
            );
            ended.GetProperty("status").GetString().ShouldBe("completed", $"{ended}");
            ended.GetProperty("output").GetProperty("text").GetString().ShouldBe(draft);
        }

        (await model.CountersAsync(Cancel)).ShouldBe(asked);
        (await File.ReadAllLinesAsync(Path.Combine(Folder, "refunds.txt"), Cancel)).ShouldHaveSingleItem().ShouldEndWith(" 4900");
        (await TypeAsync(terminal, Next("pytest"))).ShouldContain("1 passed");
        commands.ShouldBeEmpty();
    }

    private static Task<string> TypeAsync(Terminal terminal, string block) => terminal.TypeAsync(block + "\necho\n", Patience, Cancel);

    /// <summary>The page's next block of commands, with the test's own places.</summary>
    private string Next(string containing, params (string Written, string Typed)[] places)
    {
        var block = commands.Dequeue();
        block.Text.ShouldContain(containing, Case.Sensitive, $"{block.Place} is new: type it in this test");
        return places
            .Prepend((Written: ":5080/", Typed: $":{port}/"))
            .Aggregate(block.Text, (text, place) => text.Replace(place.Written, place.Typed, StringComparison.Ordinal));
    }

    private Terminal Open() =>
        new(
            Folder,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["PATH"] =
                    $"{AppContext.BaseDirectory}:{Path.GetDirectoryName(PythonEnvironment.Interpreter)}:{Environment.GetEnvironmentVariable("PATH")}",
                ["PIP_NO_INDEX"] = "1",
            }
        );

    /// <summary>Disposing the terminal kills its processes with SIGKILL.</summary>
    private async Task<Terminal> StartAsync(string dev)
    {
        var terminal = Open();
        try
        {
            terminal.Leave($". .venv/bin/activate\n{dev}");
            await Eventually.Until(() => terminal.Output.Contains("curl ") || terminal.Output.Contains("@end"), Patience, "dev", Cancel);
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
