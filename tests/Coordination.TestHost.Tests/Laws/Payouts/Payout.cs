using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>How a run pays, and what takes the payment back. After the payment, it asks a person and fails unless the person agrees.</summary>
internal enum Shape
{
    /// <summary>A step with a compensation.</summary>
    Step,

    /// <summary>A child run with a compensation.</summary>
    Child,

    /// <summary>A child run without one, so that the payment stands.</summary>
    BareChild,

    /// <summary>A step whose compensation calls a child run.</summary>
    ReversedByChild,

    /// <summary>A step that holds the payee's lock, pays through a child run, and has a clean-up.</summary>
    Reservation,

    /// <summary>A step with a compensation, after a ballot that a person must approve.</summary>
    Ballot,
}

/// <param name="Number">Identifies it in its history.</param>
/// <param name="Shape">Its plan.</param>
/// <param name="Reversal">The class of the effect that reverses it.</param>
/// <param name="Currency">What its caller gives.</param>
internal sealed record Payout(int Number, Shape Shape, EffectClass Reversal = EffectClass.Keyed, string Currency = "USD")
{
    public const string FirstStep = "pay";

    public RunPlan PlanOf(string payee, Build build)
    {
        var plan = Plan.Named("payout").Within(TimeSpan.FromDays(1));
        if (build.CallersDefaultToEuro)
            Add(new TransferInEuro(payee, Number, Shape, Reversal, Currency));
        else
            Add(new Transfer(payee, Number, Shape, Reversal, Currency));
        return plan.Build();

        void Add<TInput>(TInput input)
        {
            var agentType = Shape switch
            {
                Shape.Child or Shape.BareChild => PayoutAgents.Delegating,
                Shape.Reservation => PayoutAgents.Reserving,
                _ => PayoutAgents.Paying,
            };
            var decision = new DecisionPlan
            {
                Policy = "payout",
                Question = "Pay?",
                Allow = "pay",
                Others = ["deny"],
            };
            var options = new PlanStepOptions
            {
                Compensate = agentType == PayoutAgents.Paying,
                Decision = Shape == Shape.Ballot ? decision : null,
            };
            plan.AddStep(FirstStep, new AgentContract<TInput, Reply>(agentType), input, options);
            if (Shape == Shape.Reservation)
                plan.Locks($"account/{payee}");
            else
                plan.Step("confirm", PayoutAgents.Confirming, new { }, after: [FirstStep]);
        }
    }

    public override string ToString() => $"p{Number} ({Shape}, {Reversal} reversal, {Currency})";
}

/// <summary>The contract as the workers have it.</summary>
internal sealed record Transfer(string Payee, int Number, Shape Shape, EffectClass Reversal, string Currency = "USD");

/// <summary>The same contract in a later package, which only callers have.</summary>
internal sealed record TransferInEuro(string Payee, int Number, Shape Shape, EffectClass Reversal, string Currency = "EUR");
