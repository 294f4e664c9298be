using Claims.Contracts;

namespace Claims.Api;

public static class ClaimsApi
{
    /// <summary>Starts the claim's run. Submitting the same claim again returns the same run.</summary>
    public static Task<RunHandle<ClaimResult>> SubmitClaimAsync(this RunClient runs, Claim claim, CancellationToken token = default) =>
        runs.SubmitAsync(
            Agents.Claim,
            claim,
            new() { IdempotencyKey = claim.Id, Labels = [new("claim", claim.Id), new("customer", claim.Customer)] },
            plan => plan.Within(TimeSpan.FromDays(30)).Budget(usd: 5),
            token
        );

    /// <summary>Responds with the claim's result, or with 202 if that takes longer. The client then posts the claim again later.</summary>
    internal static async Task<IResult> PostAsync(Claim claim, RunClient runs, CancellationToken token)
    {
        try
        {
            var run = await runs.SubmitClaimAsync(claim, token);
            var result = await runs.WaitAsync(run, TimeSpan.FromSeconds(10), token);
            return Results.Ok(result.Value);
        }
        catch (TimeoutException)
        {
            return Results.Accepted(value: new { ClaimId = claim.Id, Outcome = "pending" });
        }
        catch (RunFailure failure)
        {
            return Results.Problem(failure.Message, statusCode: StatusCodes.Status422UnprocessableEntity);
        }
        catch (Exception refusal) when (refusal is ArgumentException or InvalidOperationException)
        {
            // For example, the id is too long, or another claim has it.
            return Results.Problem(refusal.Message, statusCode: StatusCodes.Status400BadRequest);
        }
    }
}
