namespace TicketTriage.Tickets;

/// <summary>Up to release 0.4, this sample's plans named no contracts. A run id accepts only the plan with which it was first submitted.</summary>
public static class EarlierRuns
{
    /// <summary>Submits a run, or joins the one that this or an earlier release has submitted for the same work.</summary>
    public static async Task<Guid> SubmitOrJoinAsync(this RunClient runs, RunPlan plan, SubmitOptions options, CancellationToken stop)
    {
        try
        {
            return await runs.SubmitAsync(plan, options, stop);
        }
        catch (InvalidOperationException)
        {
            return await runs.SubmitAsync(WithoutContracts(plan), options, stop);
        }
    }

    public static RunPlan WithoutContracts(RunPlan plan) =>
        plan with
        {
            Steps = [.. plan.Steps.Select(step => step with { Contract = null })],
        };
}
