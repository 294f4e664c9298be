using System.Diagnostics;

namespace Coordination.Telemetry.Tests;

/// <summary>What an OTLP receiver gets from a host and two workers, one of which is killed.</summary>
[Trait("needs", "servers")]
public sealed class A_run_tree_over_three_processes(TracedRun run) : IClassFixture<TracedRun>
{
    [Fact, Trait("req", "TRC-01")]
    public void Is_one_trace_whose_only_orphans_come_from_the_killed_worker()
    {
        var known = run.Spans.Select(span => span.Id).ToHashSet(StringComparer.Ordinal);
        var killed = run.Named("execute_tool process").ShouldHaveSingleItem().Instance;

        run.Spans.Where(span => span.Parent is "").ShouldHaveSingleItem().Name.ShouldStartWith("process run.submit");
        run.Spans.Where(span => span.Parent is not "" && !known.Contains(span.Parent) && span.Instance != killed).ShouldBeEmpty();
        run.Spans.Select(span => span.Instance).Distinct().Count().ShouldBe(3);
        run.Spans.Count(span => span.Name.StartsWith("vote ", StringComparison.Ordinal)).ShouldBeInRange(2, 3);
        // The child run, and the step after the ballot.
        run.Named("step clerk").Select(span => span.Tags["coordination.run_id"]).Distinct().Count().ShouldBe(2);
        run.Named("step investigator").ShouldContain(span => span.Tags["coordination.outcome"].Equals("completed"));
        run.Spans.Where(span => span is { IsError: true, Source: "Coordination" }).ShouldBeEmpty();
    }

    [Fact, Trait("req", "TRC-01")]
    public void Links_to_the_requests_in_which_people_answered()
    {
        run.Spans.SelectMany(span => span.LinkedTraces).Distinct().ShouldBe(run.Requests, ignoreOrder: true);
        run.Receiver.Spans.Where(span => span.Trace != run.Trace && span.Source == "Coordination")
            .ShouldAllBe(span => span.Name.StartsWith("deliver ", StringComparison.Ordinal));
    }

    [Fact, Trait("req", "TRC-01")]
    public void Is_not_buried_under_traces_of_polling_and_announcements()
    {
        run.Receiver.Spans.Where(span => span.Trace != run.Trace && !run.Requests.Contains(span.Trace)).ShouldBeEmpty();
        run.Spans.Select(span => span.Source).Distinct().ShouldBe(["Coordination", "MassTransit", "Npgsql"], ignoreOrder: true);
    }

    [Fact, Trait("req", "TRC-02")]
    public void Follows_the_messaging_conventions()
    {
        var messages = run
            .Spans.Where(span => span is { Source: "Coordination", Kind: ActivityKind.Producer or ActivityKind.Consumer })
            .ToList();

        messages.Select(span => span.Name.Split(' ')[0]).Distinct().ShouldBe(["deliver", "process", "step", "vote"], ignoreOrder: true);
        messages.Select(span => span.Tags["messaging.system"]).Distinct().ShouldBe(["rabbitmq", "coordination"], ignoreOrder: true);
        foreach (var span in messages)
        {
            span.Name.ShouldStartWith($"{span.Tags["messaging.operation.name"]} ");
            span.Tags["messaging.operation.type"].ShouldBe(span.Kind == ActivityKind.Producer ? "send" : "process");
            span.Tags["messaging.destination.name"].ShouldBeOfType<string>().ShouldNotBeEmpty();
            Guid.TryParse((string)span.Tags["messaging.message.id"], out _).ShouldBeTrue();
        }
    }

    [Fact, Trait("req", "TRC-02")]
    public void Follows_the_GenAI_conventions()
    {
        var (chat, tool) = (run.Named("chat gpt-4.1")[0], run.Named("execute_tool process")[0]);

        (chat.Kind, tool.Kind).ShouldBe((ActivityKind.Client, ActivityKind.Internal));
        (string Name, object Value)[] expected =
        [
            ("gen_ai.operation.name", "chat"),
            ("gen_ai.provider.name", "openai"),
            ("gen_ai.request.model", "gpt-4.1"),
            ("gen_ai.response.model", "gpt-4.1-2025"),
            ("gen_ai.usage.input_tokens", 100L),
            ("gen_ai.usage.output_tokens", 20L),
            ("gen_ai.agent.name", "investigator"),
            ("gen_ai.conversation.id", $"{run.Id}/investigate"),
            ("server.address", "127.0.0.1"),
            ("coordination.cost_usd", 0.002),
        ];
        expected.Select(one => (one.Name, chat.Tags[one.Name])).ShouldBe(expected);
        chat.Tags["server.port"].ShouldBeOfType<long>();
        chat.Tags["gen_ai.response.finish_reasons"].ShouldBeOfType<object[]>().ShouldBe(["tool_calls"]);
        (tool.Tags["gen_ai.operation.name"], tool.Tags["gen_ai.tool.name"]).ShouldBe(("execute_tool", "process"));
        tool.Tags["gen_ai.tool.call.id"].ShouldBe(run.ToolCallId);
        run.Named("execute_tool archive").Select(span => span.Tags["coordination.effect.class"]).ShouldBe(["keyed", "keyed"]);
        run.Named("step investigator").ShouldAllBe(span => span.Tags["gen_ai.operation.name"].Equals("invoke_agent"));
    }

    [Fact, Trait("req", "TRC-02")]
    public void Counts_each_answer_once_and_marks_its_replays()
    {
        run.Spans.Sum(span => (long)span.Tags.GetValueOrDefault("gen_ai.usage.input_tokens", 0L)).ShouldBe(200);
        run.Named("chat gpt-4.1").Count.ShouldBe(2);
        // One after the kill, and both after the question.
        run.Named("replay gpt-4.1").Count.ShouldBeGreaterThanOrEqualTo(3);
        run.Named("replay gpt-4.1").ShouldAllBe(span => span.Tags["coordination.replayed"].Equals(true));
    }

    [Fact, Trait("req", "TRC-02")]
    public void Shows_no_prompt_or_payload() =>
        run.Receiver.Spans.Where(span => span.ToString().Contains(TracedRun.Secret, StringComparison.Ordinal)).ShouldBeEmpty();

    [Fact, Trait("req", "TRC-02")]
    public void Has_the_logs_and_metrics_of_each_worker()
    {
        var line = run.Receiver.Logs.First(log => log.Text == TracedRun.LogLine);

        (line.Trace, line.Tags["RunId"]).ShouldBe((run.Trace, $"{run.Id}"));
        run.WorkersWithTokens.ShouldBe(2);
    }

    [Fact]
    public void Is_linked_from_the_monitor() => run.MonitorLink.ShouldBe($"https://jaeger.example.org/trace/{run.Trace}");
}
