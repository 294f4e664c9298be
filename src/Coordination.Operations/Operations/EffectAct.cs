using System.Text.Json;
using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>Says what became of an effect in doubt.</summary>
internal sealed class ResolveEffectAct(Reads reads, RunClient runs, EffectClient effects, AnswerClaims claims) : OperationAct
{
    public override string Kind => OperationKind.EffectResolve;

    public override async Task<ActLook> LookAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var id = target.Run!.Value;
        if (await ActRun.FindAsync(reads, id, cancellationToken) is not { } run)
            return ActRun.None(id);
        var meant = (await effects.ListAsync(id, status: null, 10_000, cancellationToken))
            .Where(effect => effect.Key.StartsWith(target.Effect!, StringComparison.OrdinalIgnoreCase))
            .ToList();
        if (meant is not [var effect])
        {
            return new ActLook($"effect {target.Effect} of run {id}", $"/runs/{id}/effects", "")
            {
                RunId = id,
                Refusal =
                    meant.Count == 0
                        ? $"Run {id} has no effect {target.Effect}."
                        : $"{meant.Count} effects begin with {target.Effect}: give more of the key.",
            };
        }
        var asked = await StepQuestion.OfAsync(reads, id, effect.StepId, cancellationToken);
        return new ActLook(
            $"{effect.Tool} ({effect.Scope}), effect {effect.Key} of run {id}",
            $"/runs/{id}/effects",
            Will(request.Parameters.Verdict, run.IsOver)
        )
        {
            RunId = id,
            Known = (run, effect, asked),
            Problems = Problems(request.Parameters, asked),
            Refusal =
                run.IsOver && LeftEffects.IsInDoubt(effect.Status) ? null
                : effect.Status != "indoubt" ? $"Effect {effect.Tool} ({effect.Key}) is {effect.Status}: nobody is asked about it."
                : asked?.QuestionId != effect.QuestionId
                    ? $"The run does not wait for this now: it is {run.Status}. Ask again when it is over."
                : null,
            Before = Json(new { status = effect.Status, calls = effect.Calls }),
            After =
                request.Parameters.Result.ValueKind == JsonValueKind.Undefined
                    ? Json(new { verdict = request.Parameters.Verdict })
                    : Json(new { verdict = request.Parameters.Verdict, result = "given" }),
        };
    }

    public override async ValueTask<string> DoAsync(
        IUnitOfWork work,
        ActLook look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var (run, effect, asked) = ((ActRun, EffectInfo, StepQuestion?))look.Known!;
        var given = request.Parameters;
        var result = given.Result.ValueKind == JsonValueKind.Undefined ? (JsonElement?)null : given.Result;
        var word = new EffectWord(given.Verdict!, result, viewer.Name, request.Reason);
        if (run.IsOver)
        {
            claims.Take(work, $"effect:{effect.Key}:{effect.Calls}", viewer);
            await runs.SettleAsync(work, run.Tenant, effect, word, viewer.Name, cancellationToken);
            return given.Verdict == "compensate" ? "given up; what the run has done is undone" : $"{given.Verdict}; written down";
        }
        claims.Take(work, asked!.Subject, viewer);
        runs.Answer(work, run.RunId, run.Tenant, effect.StepId, effect.QuestionId, word, viewer.Name);
        return $"{given.Verdict}; step {effect.StepId} goes on";
    }

    /// <summary>What the step would say of the result. It would ask again: better to hear it now.</summary>
    private static IReadOnlyList<BodyProblem> Problems(OperationParameters given, StepQuestion? asked)
    {
        if (given.Verdict != "happened" || EffectResult.SchemaOf(asked?.Schema) is not { } schema)
            return [];
        if (given.Result.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null))
            return StepQuestion.ProblemsOf(schema, given.Result, "parameters.result");
        return EffectResult.IsNeeded(schema)
            ?
            [
                new BodyProblem(
                    "RESULT_MISSING",
                    "parameters.result",
                    $"The call returns something, and the step goes on with it: give it as result, for example {JsonShape.Example(schema)}."
                ),
            ]
            : [];
    }

    private static string Will(string? verdict, bool isOver) =>
        verdict switch
        {
            "happened" when isOver => "take it as done, for the record",
            "did-not-happen" when isOver => "take it as not done, for the record",
            "compensate" when isOver => "give the step up and undo what its run has done",
            "happened" => "take it as done, and go on with the step",
            "did-not-happen" => "take it as not done; the step may do it again",
            "compensate" => "give the step up and undo the run",
            _ => "",
        };

    /// <summary>The answer to the question of an effect in doubt.</summary>
    private sealed record EffectWord(string Verdict, JsonElement? Result, string By, string? Note);
}
