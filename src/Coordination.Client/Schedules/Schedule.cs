using System.Text;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A schedule's row.</summary>
/// <param name="Id">Random. A schedule that is deleted and added again keeps it.</param>
/// <param name="Name">Unique within the tenant.</param>
/// <param name="Options">With the tenant, and the normalized expression and zone.</param>
/// <param name="PlanName">The plan's name.</param>
/// <param name="Plan">The plan as JSON.</param>
internal sealed record Schedule(Guid Id, string Name, ScheduleOptions Options, string PlanName, string Plan)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(30);

    public string Tenant => Options.Tenant!;
    public ScheduleState State { get; init; } = new();
    public bool IsDeleted { get; init; }

    /// <summary>Validates a definition, including the submission that it leads to.</summary>
    /// <exception cref="ArgumentException">It is invalid; the message names the cause.</exception>
    public static Schedule Define(string name, RunPlan plan, ScheduleOptions options)
    {
        var times = CronTimes.Parse(options.Cron, options.Zone);
        var fault =
            options.CatchUp < Shortest || options.CatchUp > Longest ? "The catch-up window must be from 1 minute to 30 days."
            : options.Deadline < Shortest || options.Deadline > Longest
                ? "The deadline must be from 1 minute to 30 days after the occurrence."
            : !Enum.IsDefined(options.Overlap) ? "The overlap must be Skip or Allow."
            : options.Priority is { } priority && !Enum.IsDefined(priority) ? "The priority must be Low, Normal or High."
            : null;
        if (fault is not null)
        {
            throw new ArgumentException(fault, nameof(options));
        }

        SubmissionBuilder.Check(plan);
        var schedule = new Schedule(
            Guid.NewGuid(),
            CheckName(name),
            options with
            {
                Cron = times.Cron,
                Zone = times.Zone,
                Tenant = CurrentStep.TenantOf(options.Tenant),
                CatchUp = Whole(options.CatchUp),
                Deadline = options.Deadline is { } deadline ? Whole(deadline) : null,
            },
            plan.Name,
            Encoding.UTF8.GetString(ContractJson.Serialize(plan, typeof(RunPlan)))
        );
        var sample = ScheduleRuns.Submission(schedule, schedule.Id, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch);
        if (LightSubmission.Of(sample).Bodies.Count > 0)
        {
            throw new ArgumentException(
                "A schedule's plan must fit into one message, with at most 192 KB of inputs. Let the first step load large data.",
                nameof(plan)
            );
        }

        return ContractReader.Check(sample) is [var problem, ..] ? throw new ArgumentException(problem.Message, nameof(options)) : schedule;

        static TimeSpan Whole(TimeSpan time) => TimeSpan.FromMilliseconds((long)time.TotalMilliseconds);
    }

    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string CheckName(string name) =>
        name is { Length: >= 1 and <= 100 }
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/')
            ? name
            : throw new ArgumentException(
                $"'{Text.Bounded(name ?? "", 100)}' is not a valid schedule name. Use 1 to 100 ASCII letters, digits and - _ . /, beginning with a letter or a digit.",
                nameof(name)
            );
}
