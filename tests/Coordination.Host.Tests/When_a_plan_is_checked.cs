using System.Diagnostics;
using System.Text;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests;

/// <summary>Before anything is sent: no server is needed to learn that a plan is wrong.</summary>
public sealed class When_a_plan_is_checked
{
    [Fact]
    public async Task Every_problem_is_printed_with_its_place()
    {
        var typed = await SubmitAsync(
            """
            { "name": "bad", "steps": [
              { "id": "a", "agentType": "reader", "dependsOn": ["b"] },
              { "id": "b", "agentType": "reader", "dependsOn": ["a", "nobody"] },
              { "id": "a", "agentType": "writer", "timeoutMs": 0 } ] }
            """
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("PLAN_CYCLE");
        typed.Error.ShouldContain("a -> b");
        typed.Error.ShouldContain("plan.steps[1].dependsOn[1]: there is no step 'nobody'");
        typed.Error.ShouldContain("plan.steps[2].id");
        typed.Error.ShouldContain("plan.steps[2].timeoutMs");
    }

    [Fact]
    public async Task A_null_among_the_steps_to_wait_for_is_named_by_its_place()
    {
        var typed = await SubmitAsync("""{ "name": "bad", "steps": [{ "id": "a", "agentType": "reader", "dependsOn": [null] }] }""");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("plan.steps[0].dependsOn[0]");
    }

    [Fact]
    public async Task Machines_get_the_problems_as_json()
    {
        var typed = await SubmitAsync("""{ "name": "bad", "steps": [{ "id": "A!", "agentType": "reader" }] }""", "--json");

        var problem = typed.Json.GetProperty("error").GetProperty("details")[0];
        problem.GetProperty("path").GetString().ShouldBe("plan.steps[0].id");
        problem.GetProperty("code").GetString().ShouldBe("CONTRACT_INVALID");
    }

    [Theory]
    [InlineData("{ \"name\": \"x\",\n \"steps\": [ }", "line 2")]
    [InlineData("{ \"name\": \"x\" }", "steps")]
    [InlineData("{ \"name\": \"x\", \"steps\": [{ \"id\": \"a\", \"agentTyp\": \"b\" }] }", "agentTyp")]
    [InlineData(
        "{ \"name\": \"x\", \"steps\": [{ \"id\": \"a\", \"agentType\": \"b\", \"agentType\": \"c\" }] }",
        "plan.steps[0].agentType: appears twice"
    )]
    [InlineData("[]", "plan")]
    public async Task What_is_no_plan_is_refused_by_name(string text, string named)
    {
        var typed = await SubmitAsync(text);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(named);
    }

    [Fact]
    public async Task A_file_that_is_not_there_is_named()
    {
        var typed = await Typed.RunAsync("submit", "/nowhere/plan.json");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("/nowhere/plan.json");
    }

    [Fact]
    public async Task A_good_plan_goes_on_to_the_database()
    {
        var typed = await SubmitAsync("""{ "name": "good", "steps": [{ "id": "a", "agentType": "reader" }] }""");

        typed.Error.ShouldContain("Coordination:Database is missing");
    }

    /// <summary>As people, Windows and spreadsheets save it: what can be read is read, and nothing is garbled.</summary>
    [Theory]
    [InlineData("utf-8", true, "Coordination:Database is missing")]
    [InlineData("utf-16", true, "Coordination:Database is missing")]
    [InlineData("utf-16BE", true, "Coordination:Database is missing")]
    [InlineData("latin1", false, "is not in UTF-8: it has the byte 0xFC. Save it as UTF-8.")]
    public async Task A_file_is_read_in_its_encoding_or_refused_by_name(string encoding, bool hasMark, string said)
    {
        var file = Path.GetTempFileName();
        var written = Encoding.GetEncoding(encoding);
        const string Plan = """{ "name": "good", "steps": [{ "id": "a", "agentType": "reader", "input": { "name": "Müller" } }] }""";
        await File.WriteAllBytesAsync(
            file,
            [.. hasMark ? written.GetPreamble() : [], .. written.GetBytes(Plan)],
            TestContext.Current.CancellationToken
        );
        try
        {
            (await Typed.RunAsync("submit", file)).Error.ShouldContain(said);
            (await PipedAsync(file)).ShouldContain(said);
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>By a process of its own: what is piped into one comes as bytes.</summary>
    private static async Task<string> PipedAsync(string file)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "coordination"), ["submit", "-"])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        // Both spellings, as Docker sets them.
        (start.Environment["http_proxy"], start.Environment["HTTP_PROXY"]) = ("http://127.0.0.1:9", "http://127.0.0.1:9");
        using var process = Process.Start(start)!;
        await process.StandardInput.BaseStream.WriteAsync(await File.ReadAllBytesAsync(file));
        process.StandardInput.Close();
        return await process.StandardError.ReadToEndAsync();
    }

    private static Task<Typed> SubmitAsync(string plan, params string[] more) => Typed.RunAsync([], ["submit", "-", .. more], plan);
}
