using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A submission whose oversized inputs are extracted for storage outside its message. A submission that fits is unchanged.</summary>
internal sealed record LightSubmission(SubmitRun Message, IReadOnlyDictionary<string, byte[]> Bodies)
{
    private static readonly RunLimits Limits = new();

    /// <summary>The input size that fits into any command, including a compensation command.</summary>
    private const int Widest = 32 * 1024;

    /// <exception cref="ArgumentException">The submission would be invalid with the extracted parts inline.</exception>
    public static LightSubmission Of(SubmitRun whole)
    {
        var inputs = whole.Plan.Steps.SelectMany(step => new[] { step.Input, step.Compensation?.Input }).ToList();
        var sizes = inputs.ConvertAll(JsonSize.Of);
        var fits =
            sizes.Sum() <= Limits.MaxPlanInputBytes
            && whole.Plan.Steps.All(step =>
                JsonSize.Of(step.Input) <= Limits.MaxInputBytes && JsonSize.Of(step.Compensation?.Input) <= Limits.MaxCompensationInputBytes
            );
        if (fits && !inputs.Exists(BodyReference.IsIn))
        {
            return new LightSubmission(whole, ImmutableDictionary<string, byte[]>.Empty);
        }

        if (BodyLimits.Check(whole) is [var problem, ..])
        {
            throw new ArgumentException(problem.Message, nameof(whole));
        }

        var parts = new LargeParts();
        var most = fits ? int.MaxValue : MaxOfEach(sizes);
        var plan = whole.Plan with
        {
            Steps =
            [
                .. whole.Plan.Steps.Select(step =>
                    step with
                    {
                        Input = Light(step.Input),
                        Compensation = step.Compensation is { } undo ? undo with { Input = Light(undo.Input) } : null,
                    }
                ),
            ],
        };
        return new LightSubmission(whole with { Plan = plan }, parts.Bodies);

        JsonElement? Light(JsonElement? input) =>
            input is { } value && (JsonSize.Of(value) > most || BodyReference.IsIn(value)) ? parts.TakeFrom(value, most) : input;
    }

    /// <summary>Returns a submission with the same id that has only what an erasure leaves. It is for an id that the host will reject.</summary>
    public LightSubmission WithoutContent() =>
        Of(
            new SubmitRun
            {
                RunId = Message.RunId,
                Plan = new()
                {
                    Name = Message.Plan.Name,
                    Steps = [.. Message.Plan.Steps.Select(step => new PlanStep { Id = step.Id, AgentType = step.AgentType })],
                },
                Requester = Erased.Text,
            }
        );

    /// <summary>Returns how many bytes of each input may stay inline so that all inputs fit into the message.</summary>
    private static int MaxOfEach(List<int> sizes)
    {
        var most = Widest;
        while (most > 2 * LargeParts.OfReference && sizes.Sum(size => Math.Min(size, most)) > Limits.MaxPlanInputBytes)
        {
            most /= 2;
        }

        return most;
    }
}
