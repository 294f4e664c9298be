using System.Diagnostics;
using System.Text;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The spans of effects, reads and model calls, by the OpenTelemetry conventions for GenAI. Each try has its own.</summary>
internal static class CallSpan
{
    /// <summary>The maximum length of one text in a span, in characters.</summary>
    public const int MaxContent = 8_000;

    public static Activity? Start(PlannedCall call, SessionSettings settings)
    {
        if (!Spans.Source.HasListeners())
        {
            return null;
        }

        var (operation, kind) = call.Model switch
        {
            null => ("execute_tool", ActivityKind.Internal),
            // The client's own span describes the call, and a second GenAI span would count it twice.
            { IsInstrumented: true } => (null, ActivityKind.Internal),
            var model => (model.Operation, ActivityKind.Client),
        };
        var span = Spans.Source.StartActivity(
            $"{operation ?? "call"} {NameOf(call.Intent)}".TrimEnd(),
            kind,
            parentContext: default,
            operation is null ? null : [new("gen_ai.operation.name", operation)]
        );
        if (span is { IsAllDataRequested: true })
        {
            Identify(span, call.Intent, settings);
            span.SetAgent(settings.AgentType, settings.Command).SetTag("coordination.call.number", call.Number);
            if (call.Model is null)
            {
                // An effect inside a tool is not the call that the model requested.
                var requested = EffectScope.Current is null ? FunctionInvokingChatClient.CurrentContext?.CallContent.CallId : null;
                span.SetTag("gen_ai.tool.name", call.Intent.Tool.Name)
                    .SetTag("gen_ai.tool.type", "function")
                    .SetTag("gen_ai.tool.call.id", requested is null ? null : Text.Bounded(requested, 200));
            }
        }

        return span;
    }

    /// <summary>Adds the recorded outcome and ends the span. A call that was suspended or lost its lease has no outcome.</summary>
    public static void End(Activity? span, PlannedCall call, SessionSettings settings)
    {
        using var ending = span;
        if (span is not { IsAllDataRequested: true })
        {
            return;
        }

        // Votes are sealed until their ballot closes.
        var withContent = settings.TraceContent && settings.Command is not VoteCommand;
        if (call.Model is { IsInstrumented: false, Describe: { } describe })
        {
            Array.ForEach(call.Model.Tags, tag => span.SetTag(tag.Key, tag.Value));
            describe(span, withContent);
        }
        else if (call.Model is null && withContent)
        {
            span.SetTag("gen_ai.tool.call.arguments", JsonOf(call.Intent.Args))
                .SetTag("gen_ai.tool.call.result", JsonOf(call.Outcome?.Result));
        }

        if (call.Outcome is not { } outcome)
        {
            return;
        }

        span.SetTag("coordination.call.status", outcome.Status);
        if (outcome.Code is { } code and not ReasonCode.Cancelled && !new CallEnd(WasMade: true, outcome).HasSucceeded)
        {
            span.SetError(code);
        }

        if (outcome.CostMicroUsd is { } micro)
        {
            StepTrace.AddCost(span, micro / 1e6);
        }
    }

    /// <summary>Marks a result that came from the journal. The span has no GenAI attributes, so it adds to no count of calls or tokens.</summary>
    public static void Replayed(EffectIntent intent, SessionSettings settings)
    {
        using var span = Spans.Source.HasListeners() ? Spans.Source.StartActivity($"replay {NameOf(intent)}".TrimEnd()) : null;
        if (span is { IsAllDataRequested: true })
        {
            Identify(span, intent, settings);
            span.SetTag("coordination.replayed", true);
        }
    }

    private static string? NameOf(EffectIntent intent) => intent.Model is { } model ? model.Name : intent.Tool.Name;

    private static void Identify(Activity span, EffectIntent intent, SessionSettings settings) =>
        span.SetTag(settings.Command is VoteCommand ? "coordination.ballot_id" : "coordination.run_id", settings.Command.RunId)
            .SetTag("coordination.step_id", settings.Command.StepId)
            .SetTag("coordination.effect.key", intent.Key)
            .SetTag("coordination.effect.class", EnumNames.Of(intent.Tool.Class));

    /// <summary>Omits a large value, because truncated JSON could not be parsed.</summary>
    private static string? JsonOf(byte[]? json) => json is { Length: <= MaxContent } ? Encoding.UTF8.GetString(json) : null;
}
