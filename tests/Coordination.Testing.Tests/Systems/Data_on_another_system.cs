using System.Text;
using System.Text.Json;

namespace Coordination.Testing.Tests.Systems;

[Trait("long", "windows"), Collection(OtherSystem.Collection)]
public sealed class Data_on_another_system(OtherSystem system) : IAsyncDisposable
{
    private const string Text = "said “no” to Müller: 49 € → płatność\n•";
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly Desk desk = new(system);

    private string Run => JsonElement.Parse(desk.Read("run.json")).GetProperty("id").GetString()!;

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_restore_sets_the_stop_that_was_saved(string encoding)
    {
        desk.TakeOver("python");
        await desk.RunAsync("coordination", "stop", "tool", "płatność");
        var saved = StrictUtf8.GetString((await desk.RunAsync("coordination", "restore", "save")).Bytes);
        // As PowerShell's > writes it, with a byte order mark.
        await File.WriteAllTextAsync(desk.PathOf("later.json"), saved.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        Directory.Delete(desk.PathOf(".coordination"), recursive: true);
        desk.TakeOver("python");

        await desk.RunAsync("coordination", "restore", "begin", "later.json");

        (await StringsOfAsync("stops", "list")).ShouldContain(text => text.EndsWith("płatność", StringComparison.Ordinal));
    }

    [Fact]
    public async Task JSON_output_keeps_every_character_and_has_the_line_ends_of_Linux()
    {
        desk.TakeOver("python");

        (await StringsOfAsync("runs", "show", Run)).ShouldContain(Text);
    }

    [Theory]
    [InlineData("python", "errands.py")]
    [InlineData("node", "errands.ts")]
    public async Task A_step_that_an_SDK_suspended_on_Linux_finishes_without_repeating_its_call(string runtime, string file)
    {
        desk.TakeOver(runtime);
        await desk.DevAsync("--", runtime, file);

        await desk.RunAsync("coordination", "runs", "answer", Run, "call", "approve", "true");

        (await desk.OutputAsync(Run)).GetString().ShouldBe(Text);
        desk.Read("calls.txt").ShouldBe("called\n");
    }

    [Fact]
    public async Task A_step_with_embeddings_that_was_suspended_on_Linux_finishes_without_paying_again()
    {
        desk.TakeOver("csharp");

        (await desk.RunAsync("Shop", "finish")).Output.ShouldContain("Found Item { Name = cup }");

        desk.Read("calls.txt").ShouldBe("called\n");
    }

    [Fact]
    public async Task The_deployment_check_accepts_unchanged_code_for_a_step_from_Linux()
    {
        desk.TakeOver("csharp");
        await desk.RunAsync("coordination", "runs", "export", "--unfinished", "--to", "in-flight", "--database", "coordination.db");
        Directory.GetFiles(desk.PathOf("in-flight")).ShouldNotBeEmpty();

        await desk.Start("Shop", "check", "in-flight").ShouldSucceedAsync();
    }

    [Fact]
    public async Task The_database_of_a_disposed_host_can_be_deleted_and_the_next_host_begins_anew()
    {
        await desk.RunAsync("Shop", "delete");

        desk.Read("calls.txt").ShouldBe("called\ncalled\n");
    }

    [Fact]
    public async Task A_schedule_follows_an_IANA_time_zone()
    {
        desk.TakeOver("python");
        desk.Write("plan.json", """{ "name": "summer", "steps": [{ "id": "call", "agentType": "errand", "input": {} }] }""");

        var added = await StringsOfAsync("schedules", "add", "summer", "plan.json", "--cron", "30 2 1 7 *", "--zone", "Europe/Berlin");

        added.ShouldContain(time => time.Contains("-07-01T00:30:00") || time.Contains("-07-01T02:30:00+02:00"));
    }

    public ValueTask DisposeAsync() => desk.DisposeAsync();

    private static IEnumerable<string> StringsOf(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject().SelectMany(member => StringsOf(member.Value)),
            JsonValueKind.Array => json.EnumerateArray().SelectMany(StringsOf),
            _ => [json.ToString()],
        };

    private async Task<List<string>> StringsOfAsync(params string[] arguments)
    {
        var json = StrictUtf8.GetString((await desk.RunAsync(["coordination", .. arguments, "--json"])).Bytes);
        json.ShouldNotContain('\r');
        return [.. StringsOf(JsonElement.Parse(json))];
    }
}
