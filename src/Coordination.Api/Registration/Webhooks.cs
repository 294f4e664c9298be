using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Api;

/// <summary>Connects the webhooks of entries to the delivery of notifications.</summary>
internal static class Webhooks
{
    public static void Add(IServiceCollection services, IEnumerable<ServedTool> tools)
    {
        foreach (var tool in tools.Where(tool => tool.Webhook is not null))
            services.AddSingleton<IHostedService>(all => ActivatorUtilities.CreateInstance<RunWebhook>(all, SourceOf(tool, all)));
    }

    private static WebhookSource SourceOf(ServedTool tool, IServiceProvider services)
    {
        var reads = services.GetRequiredService<ToolRunReads>();
        var scheduled = ToolSchedules.RequesterPrefix(tool.Name);
        Sql isOfEntry = $"""
            r.name = {tool.Name} AND r.parent_run_id IS NULL
            AND (substr(r.requester, 1, 5) IN ('http:', 'http#') OR substr(r.requester, 1, {scheduled.Length:literal}) = {scheduled})
            """;
        return new WebhookSource(tool.Name, tool.Webhook!, isOfEntry, QuestionsAsync);

        async Task<IEnumerable<string>> QuestionsAsync(Guid id, CancellationToken cancellationToken) =>
            await reads.FindAsync(id, cancellationToken) is { EndedAt: null } run
                ? (await reads.WithQuestionsAsync(run, withChildRuns: true, cancellationToken))
                    .Questions.Where(question => EveryCallerSees(tool, question))
                    .Select(question => question.Key)
                : [];
    }

    /// <summary>A run does not record its caller's roles, so only the role that the entry requires counts.</summary>
    private static bool EveryCallerSees(ServedTool tool, RunQuestion question) =>
        tool.Role is MonitorRole.Approver or MonitorRole.Admin || tool.Opens(question.Asked.QuestionId, question.Open.Subject);
}
