using Coordination.Contracts;

namespace Coordination.Workers.Tests.Effects;

/// <summary>Journals hold these strings, and released workers and database functions compare them. Never change one.</summary>
public sealed class The_kinds_of_journal_records
{
    [Theory]
    [InlineData(JournalKind.Intent, "intent")]
    [InlineData(JournalKind.Outcome, "outcome")]
    [InlineData(JournalKind.Decision, "decision")]
    [InlineData(JournalKind.Signal, "signal")]
    [InlineData(JournalKind.HistoryTool, "history")]
    [InlineData(JournalKind.DivergenceTool, "divergence")]
    [InlineData(JournalKind.FallbackTool, "fallback")]
    [InlineData(JournalKind.RevokedFallbackTool, "fallback-revoked")]
    [InlineData(JournalKind.TurnMessageTool, "turn-message")]
    [InlineData(JournalKind.TurnCommandTool, "turn-command")]
    [InlineData(JournalKind.TurnChildTool, "turn-child")]
    [InlineData(JournalKind.ReversingChildTool, "reversing-child")]
    [InlineData(JournalKind.FailedChildCode, "failed")]
    [InlineData(JournalKind.WarningTool, "warning")]
    [InlineData(JournalKind.StoppedCallTool, "stopped-call")]
    [InlineData(JournalKind.UndoesTool, "undoes")]
    [InlineData(JournalKind.CleanUpTool, "clean-up")]
    [InlineData(JournalKind.CleanUpInputTool, "clean-up-input")]
    [InlineData(JournalKind.MissingTool, "missing")]
    [InlineData(JournalKind.LoopEndTool, "loop-end")]
    [InlineData(JournalKind.NotesTool, "notes")]
    [InlineData(JournalKind.QualityTool, "quality")]
    [InlineData(JournalKind.QuestionTool, "question")]
    [InlineData(JournalKind.RequestTool, "http-request")]
    [InlineData(JournalKind.AmountsTool, "amounts")]
    [InlineData(JournalKind.TimeTool, "now")]
    [InlineData(JournalKind.IdTool, "id")]
    [InlineData(JournalKind.RandomTool, "random")]
    [InlineData(JournalKind.SleepTool, "sleep")]
    [InlineData(JournalKind.ModelName, "model")]
    [InlineData(JournalKind.ModelTool, "model@1")]
    public void Keep_their_names(string written, string stored) => written.ShouldBe(stored);

    [Theory]
    [InlineData(JournalKind.Interrupted, "The call was interrupted by a shutdown or a cancellation.")]
    [InlineData(JournalKind.Reopened, "The call had failed, and an operator requested the compensation again.")]
    [InlineData(
        JournalKind.MayHaveFallback,
        "The call failed, and the compensation has acted since. Repeating it may reverse the step twice."
    )]
    [InlineData(JournalKind.UnfinishedStream, "The stream failed: It ended without a finish reason.")]
    [InlineData(JournalKind.TruncatedAnswer, "The answer was truncated.")]
    [InlineData(JournalKind.EmptyAnswer, "The answer is empty.")]
    [InlineData(JournalKind.SkippedAnswer, "The replay skipped a recorded answer.")]
    [InlineData(JournalKind.CostIsLowerBound, "The cost is a lower bound.")]
    [InlineData(JournalKind.CostIsApproximate, "The cost is approximate.")]
    [InlineData(JournalKind.ReturnedNothing, "returned nothing")]
    [InlineData(JournalKind.ReturnedText, "returned text")]
    [InlineData(JournalKind.ReturnedContent, "returned content")]
    [InlineData(JournalKind.ReturnedContents, "returned a list of contents")]
    [InlineData(JournalKind.NoMessage, "none")]
    [InlineData(JournalKind.WaitTimedOut, "timed out")]
    [InlineData(JournalKind.WaitCancelled, "cancelled")]
    public void Keep_the_details_that_code_compares(string written, string stored) => written.ShouldBe(stored);

    [Fact]
    public void Write_a_name_after_its_prefix()
    {
        JournalKind.ShownTool("cart").ShouldBe("shown:cart");
        JournalKind.CheckpointTool("page").ShouldBe("kept:page");
        JournalKind.CheckpointTool(JournalKind.CheckpointOfTimeout("quote")).ShouldBe("kept:in time:quote");
        JournalKind.MessageTool("paid").ShouldBe("message:paid");
        JournalKind.MessageWaitTool("paid").ShouldBe("await:paid");
        JournalKind.UndoTool("pay").ShouldBe("undo-pay");
    }

    [Fact]
    public void Read_a_name_after_its_prefix()
    {
        JournalKind.ShownNameIn(Decision("shown:cart:1")).ShouldBe("cart:1");
        JournalKind.ShownNameIn(Decision("shown:cart") with { Result = null }).ShouldBeNull();
        JournalKind.ShownNameIn(Decision("shown:cart@1") with { Key = "KEY" }).ShouldBeNull();
        JournalKind.IsCheckpoint(Decision("kept:in time:quote")).ShouldBeTrue();
        JournalKind.IsAgentsCheckpoint(Decision("kept:in time:quote")).ShouldBeFalse();
        JournalKind.IsAgentsCheckpoint(Decision("kept:page")).ShouldBeTrue();
        JournalKind.IsReceive(Decision("await:paid")).ShouldBeTrue();
        JournalKind.IsReceive(Decision("message:paid")).ShouldBeTrue();
        JournalKind.IsReceive(Decision("message:paid") with { Args = null }).ShouldBeFalse();
        JournalKind.IsModelCall("model@1").ShouldBeTrue();
        JournalKind.IsModelCall("model@home@1").ShouldBeFalse();
        JournalKind.ErasedTool(Decision("kept:page:1")).ShouldBe($"kept:{Erased.Text}");
    }

    [Fact]
    public void Find_the_effect_of_an_undo_in_its_scope()
    {
        var tool = new EffectTool(JournalKind.UndoTool("pay"), EffectClass.Keyed) { Scope = [JournalKind.UndoScope] };

        var undo = EffectIntent.Of(tool, new { Key = "ABC" }, "tenant", Guid.Empty, "step");

        (undo.Tool.Id, undo.ScopeText).ShouldBe(("undo-pay@1", "key=\"ABC\""));
        JournalKind.UndoneKey("undo-pay@1", "key=\"ABC\"").ShouldBe("ABC");
        JournalKind.UndoneKey("refund@1", "key=\"ABC\"").ShouldBeNull();
        JournalKind.UndoneKey("undo-pay@1", "key=ABC").ShouldBeNull();
    }

    [Fact]
    public void Write_values_into_a_detail()
    {
        JournalKind.BrokenStream("reset").ShouldBe("The stream failed: reset");
        JournalKind.NestedFailure("DENIED", "no: never").ShouldBe("A nested call failed with DENIED: no: never");
        JournalKind.Inside("ABCDEFGHIJKLMNOP").ShouldBe("inside ABCDEFGHIJKL");
        JournalKind.DivergentResult("/total").ShouldBe("JSON does not restore /total");
        JournalKind.UnequalResult("Total").ShouldBe("JSON changes Total");
        JournalKind.LostState("a field").ShouldBe("A replay loses state: a field");
        JournalKind.StoppedCall("pay", asks: false, "No fact.").ShouldBe("The call of pay was refused. No fact.");
        JournalKind.StoppedCall("pay", asks: true, "No fact.").ShouldBe("The call of pay needs an operator's approval. No fact.");
        JournalKind.UsedUp("No fact.").ShouldBe("The limit applies to the sum of all calls. No fact.");
        JournalKind.DeclaredUndo("pay out", EffectClass.Keyed).ShouldBe("Keyed pay out");
        JournalKind.WaitingUntil(DateTimeOffset.UnixEpoch).ShouldBe("until 1970-01-01 00:00:00Z");
        JournalKind.MissingParts(["price", "stock"]).ShouldBe("missing: price; stock");
    }

    [Fact]
    public void Read_values_from_a_detail()
    {
        JournalKind.IsInterrupted(ReasonCode.Cancelled, JournalKind.Interrupted).ShouldBeTrue();
        JournalKind.IsInterrupted(ReasonCode.Degraded, JournalKind.Interrupted).ShouldBeFalse();
        JournalKind.IsReopening(Decision("pay@1", JournalKind.Reopened) with { Kind = "signal" }).ShouldBeTrue();
        JournalKind.IsBrokenStream("The stream failed: reset").ShouldBeTrue();
        JournalKind.NestedFailureIn("A nested call failed with DENIED: no: never").ShouldBe(("DENIED", "no: never"));
        JournalKind.DivergentPointerIn("JSON does not restore /total").ShouldBe("/total");
        JournalKind.UnequalMemberIn("JSON changes Total").ShouldBe("Total");
        JournalKind.IsLostState("A replay loses state: a field").ShouldBeTrue();
        JournalKind.IsRefusalOf(Decision("stopped-call", "The call of pay was refused. No fact."), "pay").ShouldBeTrue();
        JournalKind.DeclaredUndoIn(Decision("undoes", "Keyed pay out")).ShouldBe(("pay out", EffectClass.Keyed));
        JournalKind.HasMissingParts("missing: price").ShouldBeTrue();
        JournalKind.ErasedDetail("The answer is empty. The cost is approximate.").ShouldBe("The cost is approximate.");
    }

    private static JournalRecord Decision(string tool, string? detail = null) =>
        new()
        {
            RunId = Guid.Empty,
            Kind = "decision",
            StepId = "step",
            Attempt = 1,
            Epoch = 1,
            Worker = "here",
            At = DateTimeOffset.UnixEpoch,
            Tool = tool,
            Args = [.. "{}"u8],
            Result = [.. "1"u8],
            Detail = detail,
        };
}
