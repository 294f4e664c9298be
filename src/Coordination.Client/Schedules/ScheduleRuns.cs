using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Builds the submissions of a schedule. Pure.</summary>
internal static class ScheduleRuns
{
    private const string Prefix = "schedule/";
    private const string Placeholder = "{scheduledAt}";

    /// <summary>Returns the run id of an occurrence. The schedule's random id is part of it, so that no team can predict the id and take it first.</summary>
    public static Guid IdOf(Guid scheduleId, DateTimeOffset occurrence) =>
        DerivedRun.IdOf(Guid.CreateVersion7(occurrence), $"schedule\n{scheduleId:N}\n{occurrence.ToUnixTimeSeconds()}");

    public static string Requester(string name) => Prefix + name;

    public static bool IsOccurrence(SubmitRun submission) => submission.Requester.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The business scope that lets only one run of a schedule be unfinished.</summary>
    public static string Scope(Guid scheduleId) => $"{Prefix}{scheduleId:N}";

    /// <summary>Returns the schedule whose scope a submission has; null if it has none.</summary>
    public static Guid? ScheduleOf(SubmitRun submission) =>
        submission.BusinessScope is { } scope
        && scope.StartsWith(Prefix, StringComparison.Ordinal)
        && Guid.TryParseExact(scope.AsSpan(Prefix.Length), "N", out var id)
            ? id
            : null;

    /// <param name="schedule">The schedule.</param>
    /// <param name="runId">The run's id.</param>
    /// <param name="occurrence">The occurrence, with the offset of the schedule's zone.</param>
    /// <param name="now">The current time.</param>
    public static SubmitRun Submission(Schedule schedule, Guid runId, DateTimeOffset occurrence, DateTimeOffset now)
    {
        var (plan, options) = (JsonSerializer.Deserialize<RunPlan>(schedule.Plan, ContractJson.Options)!, schedule.Options);
        var time = occurrence.ToString("yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture);
        var left = occurrence + options.Deadline - now is { } span ? (long?)Math.Max(1, (long)span.TotalMilliseconds) : null;

        // In valid JSON the placeholder can only stand inside a string, and the time needs no escapes.
        JsonElement? Filled(JsonElement? input) =>
            input is { } json ? JsonElement.Parse(json.GetRawText().Replace(Placeholder, time, StringComparison.Ordinal)) : null;

        // A plan is invalid if a timeout exceeds its deadline.
        long? Within(long? ms) => ms > left ? left : ms;

        return new SubmitRun
        {
            RunId = runId,
            Plan = plan with
            {
                DeadlineMs = Within(plan.DeadlineMs) ?? left,
                Steps =
                [
                    .. plan.Steps.Select(step =>
                        step with
                        {
                            Input = Filled(step.Input),
                            TimeoutMs = Within(step.TimeoutMs),
                            Compensation = step.Compensation is { } undo
                                ? undo with
                                {
                                    Input = Filled(undo.Input),
                                    TimeoutMs = Within(undo.TimeoutMs),
                                }
                                : null,
                        }
                    ),
                ],
            },
            Requester = Requester(schedule.Name),
            BusinessScope = options.Overlap == ScheduleOverlap.Skip ? Scope(schedule.Id) : null,
            Priority = options.Priority is { } priority ? EnumNames.Of(priority) : null,
            FairnessKey = options.FairnessKey,
        };
    }
}
