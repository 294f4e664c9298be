using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Testing.Providers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Tools;

[Trait("tier", "wide")]
public sealed class The_notes_of_a_tool
{
    private static readonly ToolCallItem Ann = new("seat", """{"to":"ann"}""");
    private int calls;

    [Theory]
    [InlineData("pure", false), InlineData("pure", true), InlineData("keyed", false), InlineData("irreversible", true)]
    public async Task Come_with_its_result_in_every_execution(string kind, bool suspends)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["seat"]);
                var result = await agent.ToolAsync(Seat(kind), "ann", () => new { value = "moved", notes = new { seat = ++calls } });
                await agent.ResumeAsync();
                return $"{result}";
            },
            [Reply.Of(Ann)],
            suspends: suspends
        );

        var run = await host.RunAsync();

        run.Output.ShouldBe("""{"value":"moved","notes":{"seat":1}}""");
        run.Warnings.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("pure", false), InlineData("pure", true), InlineData("keyed", false), InlineData("irreversible", true)]
    public async Task Come_with_its_error_and_are_no_part_of_the_text_for_the_model(string kind, bool suspends)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["seat"]);
                var result = await agent.ToolAsync(Seat(kind), "ann", () => Fails("permanent", $"private {++calls}"));
                await agent.ModelAsync(["seat"]);
                await agent.ResumeAsync();
                return $"{result}";
            },
            [Reply.Of(Ann)],
            suspends: suspends
        );

        var result = JsonElement.Parse((await host.RunAsync()).Output!);

        result.Text("notes").ShouldBe("private 1");
        result.Value("error").Value("thrown").Text("name").ShouldBe("Taken");
        result.Text("text").ShouldContain("It is taken.");
        result.Text("text").ShouldNotContain("private");
    }

    [Theory, InlineData("second"), InlineData(null)]
    public async Task Are_those_of_its_last_try(string? last)
    {
        await using var host = await BareHost.StartAsync(async agent =>
        {
            var result = await agent.ToolAsync(
                Seat(),
                "ann",
                () => ++calls == 1 ? Fails("transient", "first") : new { value = 1, notes = last }
            );
            await agent.ResumeAsync();
            return $"{result.TextOrNull("notes")}";
        });

        (await host.RunAsync()).Output.ShouldBe($"{last}");
        calls.ShouldBe(2);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Go_only_to_the_request_that_has_made_the_call(bool suspends)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                List<string> notes = [];
                foreach (var count in (int[])[2, 1])
                {
                    await agent.ModelAsync(["seat"]);
                    for (var call = 0; call < count; call++)
                        notes.Add(
                            (await agent.ToolAsync(Seat(), "ann", () => new { value = 1, notes = $"{++calls}" })).TextOrNull("notes")
                                ?? "none"
                        );
                }

                await agent.ResumeAsync();
                return string.Join(' ', notes);
            },
            [Reply.Of(Ann, Ann), Reply.Of(Ann)],
            suspends: suspends
        );

        (await host.RunAsync()).Output.ShouldBe("1 none none");
    }

    [Theory, InlineData("pure"), InlineData("irreversible")]
    public async Task Carry_a_framework_s_signal_after_which_another_key_resumes_the_call(string kind)
    {
        await using var host = await BareHost.StartAsync(
            async agent =>
            {
                await agent.ModelAsync(["seat"]);
                var stopped = await agent.ToolAsync(Seat(kind), "ann", () => Fails("permanent", $"question {++calls}"));
                await agent.ResumeAsync();
                var resumed = await agent.ToolAsync(Seat(kind, key: "resumed"), "ann", () => new { value = ++calls });
                var sibling = await agent.ToolAsync(Seat(kind), "bob", () => new { value = ++calls });
                await agent.ResumeAsync();
                return $"{stopped.Text("notes")} {resumed} {sibling}";
            },
            [Reply.Of(Ann, new ToolCallItem("seat", """{"to":"bob"}"""))]
        );

        var run = await host.RunAsync();

        run.Output.ShouldBe("""question 1 {"value":2} {"value":3}""");
        run.Warnings.ShouldBeEmpty();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Are_stored_like_a_result_if_they_are_large(bool fails)
    {
        var large = new string('n', 2_000_000);
        await using var host = await BareHost.StartAsync(async agent =>
        {
            var result = await agent.ToolAsync(Seat(), "ann", () => fails ? Fails("permanent", large) : new { value = 1, notes = large });
            await agent.ResumeAsync();
            return $"{result.Text("notes") == large}";
        });

        var run = await host.RunAsync();

        run.Output.ShouldBe("True");
        run.Journal.Single(JournalKind.IsNotes).Result!.Length.ShouldBeLessThan(1_000);
    }

    [Fact]
    public async Task Fail_the_step_without_a_second_call_if_they_are_too_large()
    {
        await using var host = await BareHost.StartAsync(async agent =>
            $"{await agent.ToolAsync(Seat(), "ann", () => new { value = ++calls, notes = new string('n', BodyLimits.Most) })}"
        );

        var run = await host.RunAsync();

        run.Failure.ShouldContain("seat@1 was called, but the changes of its context were not kept");
        Encoding.UTF8.GetString(run.Journal.Single(record => record.Kind == JournalKind.Outcome).Result!).ShouldBe("1");
        calls.ShouldBe(1);
    }

    [Fact]
    public async Task Are_lost_with_a_mark_if_a_person_resolves_the_call()
    {
        await using var host = await BareHost.StartAsync(async agent =>
        {
            var result = await agent.ToolAsync(Seat("irreversible"), "ann", () => Fails("broken", "half done"));
            await agent.ResumeAsync();
            return $"{result}";
        });

        var run = await host.RunAsync(new { verdict = "happened", result = "moved" });

        run.Output.ShouldBe("""{"value":"moved"}""");
        run.Warnings.ShouldHaveSingleItem().ShouldContain("A person has resolved a call of seat@1");
    }

    [Fact]
    public async Task Are_erased_with_the_journal()
    {
        await using var host = await BareHost.StartAsync(async agent =>
            $"{(await agent.ToolAsync(Seat(), "ann", () => new { value = 1, notes = "private" })).Value("value")}"
        );
        var (run, services, token) = (await host.RunAsync(), host.Test.Services, TestContext.Current.CancellationToken);
        run.Journal.Single(JournalKind.IsNotes).Result.ShouldNotBeNull();

        var eraser = new Sagas.Erasure.Eraser(services.GetRequiredService<IUnitOfWorkFactory>());
        (await eraser.EraseAsync(run.Info.RunId, token)).Refusal.ShouldBeNull();

        (await host.JournalAsync(run.Info.RunId)).Single(JournalKind.IsNotes).Result.ShouldBeNull();
    }

    private static object Seat(string kind = "keyed", string? key = null) =>
        new
        {
            name = "seat",
            @class = kind,
            scope = kind == "pure" ? null : (string[])["to"],
            key,
        };

    private static object Fails(string kind, string notes) =>
        new
        {
            error = new
            {
                kind,
                message = "It is taken.",
                thrown = new { name = "Taken" },
            },
            notes,
        };
}
