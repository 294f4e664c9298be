using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Simulation;

/// <summary>Plans of one to four steps, parallel or in sequence, some of which fail, can be compensated, hold a lock or call a model under a budget.</summary>
internal static class Plans
{
    public static SubmitRun Draw(Dice dice)
    {
        var steps = dice.Between(1, 4);
        var fails = dice.Falls(0.35) ? steps - 1 : -1;
        var locks = dice.Falls(0.4);
        var budget = dice.Falls(0.4)
            ? new RunBudget
            {
                Tokens = dice.Between(1, 5) * SimulatedModel.Tokens * 3 / 2,
                Strict = true,
                WhenUsedUp = dice.One(["hold", "fail"]),
            }
            : null;
        return new SubmitRun
        {
            RunId = dice.Id(),
            Requester = "simulation",
            Plan = new RunPlan
            {
                Name = "simulated",
                DeadlineMs = dice.Between(20_000, 60_000),
                Budget = budget,
                Steps = [.. Enumerable.Range(0, steps).Select(step => Step(dice, step, step == fails, locks, asks: budget is not null))],
            },
        };
    }

    /// <summary>What a step calls: one step that works for a moment, or for some seconds. It can be undone, or it is a pivot.</summary>
    public static RunPlan Called(int number, bool pivots) =>
        new()
        {
            Name = "called",
            Steps =
            [
                new PlanStep
                {
                    Id = "c",
                    AgentType = RunWork.AgentType,
                    Input = JsonSerializer.SerializeToElement(
                        new Dictionary<string, object>
                        {
                            ["ms"] = number == 0 ? 10 : 2_000,
                            ["fails"] = false,
                            ["calls"] = 0,
                            ["pivots"] = false,
                            ["asks"] = 0,
                            ["locks"] = Array.Empty<string>(),
                        }
                    ),
                    Retry = new RetryPolicy { MaxAttempts = 4, BaseDelayMs = 100 },
                    Pivot = pivots ? true : null,
                    Compensation = pivots ? null : new CompensationPlan { AgentType = RunWork.AgentType, TimeoutMs = 5_000 },
                },
            ],
        };

    private static PlanStep Step(Dice dice, int number, bool fails, bool locks, bool asks)
    {
        string[] names = locks
            ? dice.One<string[]>([
                ["a"],
                ["a"],
                ["b"],
                ["b", "a"],
            ])
            : [];
        return new()
        {
            Id = $"s{number}",
            AgentType = RunWork.AgentType,
            Input = JsonSerializer.SerializeToElement(
                new Dictionary<string, object>
                {
                    ["ms"] = dice.One([10, 500, 3_000, 8_000]),
                    ["fails"] = fails,
                    ["calls"] = dice.One([0, 0, 0, 1, 2]),
                    ["pivots"] = dice.Falls(0.2),
                    ["asks"] = asks ? dice.Between(1, 2) : 0,
                    ["locks"] = names,
                }
            ),
            Locks = locks ? names : null,
            DependsOn = number > 0 && (fails || dice.Falls(0.7)) ? [$"s{number - 1}"] : null,
            TimeoutMs = dice.Between(4_000, 15_000),
            Retry = new RetryPolicy { MaxAttempts = 4, BaseDelayMs = 100 },
            Compensation = dice.Falls(0.7) ? new CompensationPlan { AgentType = RunWork.AgentType, TimeoutMs = 5_000 } : null,
        };
    }
}
