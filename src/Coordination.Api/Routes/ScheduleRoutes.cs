using System.ComponentModel;
using Coordination.Workers;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Translates the routes for schedules into calls of <see cref="ToolSchedules"/>.</summary>
internal sealed class ScheduleRoutes(ToolCatalog catalog, ToolSchedules schedules)
{
    public async Task<IResult> PutAsync(HttpContext http)
    {
        var schedule = await OpenAsync(http, AuditKind.SchedulePut);
        var body = await ApiRequests.ScheduleAsync(http.Request);
        var standard = new ScheduleOptions { Cron = body.Cron };
        var options = standard with
        {
            Zone = body.Zone ?? standard.Zone,
            Overlap = body.Overlap ?? standard.Overlap,
            CatchUp = body.CatchUpMs is { } catchUp ? TimeSpan.FromMilliseconds(catchUp) : standard.CatchUp,
        };
        var limits = new RequestedLimits(body.Budget, body.DeadlineMs, body.Calls, body.Retry);
        var stored = await schedules.PutAsync(schedule, body.Input ?? ApiRequests.NoInput, limits, options, http.RequestAborted);
        return Results.Json(ApiSchedule.Of(schedule, stored), ApiJson.Options);
    }

    public async Task<IResult> GetAsync(HttpContext http)
    {
        var schedule = await OpenAsync(http, AuditKind.ScheduleRead);
        return Results.Json(ApiSchedule.Of(schedule, await schedules.GetAsync(schedule, http.RequestAborted)), ApiJson.Options);
    }

    public async Task<IResult> DeleteAsync(HttpContext http)
    {
        await schedules.DeleteAsync(await OpenAsync(http, AuditKind.ScheduleDelete), http.RequestAborted);
        return Results.NoContent();
    }

    private Task<CallerSchedule> OpenAsync(HttpContext http, string kind) =>
        schedules.OpenAsync(
            Caller.Of(http),
            catalog.Get(RequestPath.Parameter(http, "name")),
            RequestPath.Parameter(http, "key"),
            kind,
            http.RequestAborted
        );
}

internal sealed record ApiSchedule(
    string Agent,
    string Key,
    string Cron,
    string Zone,
    [property: Description("skip or allow.")] string Overlap,
    long CatchUpMs,
    bool Paused,
    [property: Description("The next five occurrences. Empty while the schedule is paused.")] IReadOnlyList<DateTimeOffset> NextTimes,
    ApiScheduledRun? LastRun,
    [property: Description("The occurrences that started no run because an earlier run had not ended.")] long Skipped,
    [property: Description("The occurrences that started no run because no host handled them in time.")] long Missed,
    [property: Description("Why a host could not handle the due occurrence.")] string? Error
)
{
    public static ApiSchedule Of(CallerSchedule schedule, ScheduleInfo info) =>
        new(
            schedule.Tool.Name,
            schedule.Key,
            info.Options.Cron,
            info.Options.Zone,
            EnumNames.Of(info.Options.Overlap),
            (long)info.Options.CatchUp.TotalMilliseconds,
            info.IsPaused,
            info.NextTimes,
            info.LastRun is { } run ? new ApiScheduledRun(run.RunId, run.ScheduledAt, run.Status, run.Reason, run.Detail) : null,
            info.Skipped,
            info.Missed,
            info.Error
        );
}

internal sealed record ApiScheduledRun(
    Guid RunId,
    DateTimeOffset ScheduledAt,
    [property: Description("That of a run, or rejected, dead-letter or unknown.")] string Status,
    [property: Description("The reason code.")] string? Reason,
    [property: Description("Why the run has not started.")] string? Detail
);
