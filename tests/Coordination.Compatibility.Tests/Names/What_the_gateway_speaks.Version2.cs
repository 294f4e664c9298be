using static Coordination.Compatibility.Tests.Names.Version2Agents;

namespace Coordination.Compatibility.Tests.Names;

// What version 2 has added.
public sealed partial class What_the_gateway_speaks
{
    private async Task AdditionsOfVersion2Async()
    {
        var (consensus, pins) = (Path.Combine(folder.FullName, "consensus.json"), Path.Combine(folder.FullName, "mcp.lock.json"));
        await File.WriteAllTextAsync(consensus, Consensus, Cancel);
        await using var archive = await ArchiveServer.StartAsync(isReadOnly: true);
        var pinned = await Typed.RunAsync(
            $"coordination mcp pin archive --url {archive.Urls.First()} --file '{pins}'",
            new Dictionary<string, string?>(),
            cancellationToken: Cancel
        );
        pinned.ExitCode.ShouldBe(0, pinned.Error);
        var agents = new Version2Agents(transcript);
        await WithTestGatewayAsync(
            transcript,
            agents.RunAsync,
            async program =>
            {
                program.Send("hello", Hello(Token));
                await ShouldReceiveAsync(program, "welcome");
                var models = Json(
                    """
                    "shop": [{ "embeddings": [[0.5, 0.25]] }, { "tokens": 7 }, { "tokens": 8 }, { "text": "Hello." },
                             { "status": 400, "code": "too_long", "message": "It is too long." }]
                    """
                );
                await program.TestAsync("start", new { consensus, models });
                await ShouldReturnAsync(program, Run("guard"), "refunded ADMISSION_DENIED may may june may Declined");
                await ShouldReturnAsync(program, Run("model", """ "settings": { "timeoutMs": 60000 } """), "2 7 8 400");
                await ShouldReturnAsync(program, Run("mcp"), "search found found");
                await ShouldReturnAsync(program, Run("runs"), "whole True go");
                const string Sender = """
                    "conversation": "ada", "caller": { "subject": "ada", "claims": { "email": ["ada@example.org"] } }, "requestBody": { "page": "map" }
                    """;
                await ShouldReturnAsync(program, Run("greet", Sender), "ada map");
                await RefuseAnswersAsync(program);
                await FailAndUndoAsync(program);
                await program.TestAsync("stop");
                await ShouldReceiveAsync(program, "bye");
                agents.Undone.ShouldBe([agents.Undone[0], agents.Undone[0]], "the crash repeats the undo with its key");
                agents.Undone[0].ShouldStartWith("12A ");
            },
            $"--mcp '{pins}'"
        );
    }

    private static async Task ShouldReturnAsync(GatewayProgram program, object submission, string output)
    {
        var runId = await program.TestAsync("submit", submission);
        $"{await program.TestAsync("runToEnd", new { runId })}".ShouldBe(output);
    }

    private static async Task RefuseAnswersAsync(GatewayProgram program)
    {
        var runId = await program.TestAsync("submit", Run("check"));
        $"{await program.TestAsync("shown", new { runId, name = "stage" })}".ShouldBe("asking");
        foreach (var answer in (string[])["wrong", "Oslo"])
        {
            var question = (await program.TestAsync("questions", new { runId }))[0].GetProperty("id");
            await program.TestAsync(
                "answer",
                new
                {
                    runId,
                    question,
                    answer,
                }
            );
        }
        foreach (var payload in (string[])["wrong", "fragile"])
            await program.TestAsync(
                "send",
                new
                {
                    runId,
                    name = "note",
                    payload,
                }
            );
        $"{await program.TestAsync("runToEnd", new { runId })}".ShouldBe("Oslo fragile kept");
    }

    private static async Task FailAndUndoAsync(GatewayProgram program)
    {
        await program.TestAsync("crash", new { name = "undo-reserve", when = "after" });
        var runId = await program.TestAsync("submit", Run("lose"));
        $"{(await program.TryAsync("runToEnd", new { runId })).GetProperty("error")}".ShouldContain("A list was changed.");
        $"{await program.TestAsync("warnings", new { runId })}".ShouldContain("A replay loses state: A list was changed.");

        foreach (var (task, cause) in ((string, string)[])[("unrecordable", "It is a socket."), ("propagate", "It is closed.")])
        {
            runId = await program.TestAsync("submit", Run(task));
            $"{(await program.TryAsync("runToEnd", new { runId })).GetProperty("error")}".ShouldContain(cause);
        }
    }
}
