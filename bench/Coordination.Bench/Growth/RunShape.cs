namespace Coordination.Bench.Growth;

/// <summary>One way in which a run can be large.</summary>
internal sealed record RunShape(string Name, string What, int[] Sizes, int[] QuickSizes, Func<MeasuredRuns, int, Task<Cost>> MeasureAsync)
{
    public static readonly IReadOnlyList<RunShape> All =
    [
        new("chain", "steps in a chain", [10, 100, 1_000], [5, 50], (runs, size) => runs.ChainAsync(size, Texts.Length)),
        new("results", "the same with results of 5,000 characters", [10, 100], [3, 30], (runs, size) => runs.ChainAsync(size, 5_000)),
        new("chat", "messages of a chat", [30, 300], [1, 10], (runs, size) => runs.ChatAsync(Chat.Type, size, unmeasured: 0)),
        new(
            "checkpoints",
            "the same with checkpoints",
            [30, 300],
            [1, 10],
            (runs, size) => runs.ChatAsync(CheckpointedChat.Type, size, unmeasured: 0)
        ),
        new(
            "message",
            "the last message of a chat without them",
            [50, 200],
            [2, 8],
            (runs, size) => runs.ChatAsync(Chat.Type, size, unmeasured: size - 1)
        ),
        new("tools", "turns of a tool loop", [30, 300], [3, 30], (runs, size) => runs.StepAsync(ToolUser.Type, size)),
        new("children", "child runs that end one by one", [12, 120], [1, 10], (runs, size) => runs.StepAsync(Parent.Type, size)),
    ];
}
