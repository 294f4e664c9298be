using Coordination.Workers;

namespace Coordination.Telemetry.Worker;

/// <summary>Collects numbers until it gets a negative one, and prints each that it has not handled before.</summary>
public sealed class Listener : IAgent<Dictionary<string, string>, List<int>>
{
    public async Task<List<int>> ExecuteAsync(Dictionary<string, string> input, AgentContext context, CancellationToken cancellationToken)
    {
        var numbers = new List<int>();
        while (await context.ReceiveAsync<int>("number", TimeSpan.FromHours(1), cancellationToken) is { Payload: >= 0 } message)
        {
            numbers.Add(message.Payload);
            await context.Read("print", message.Id, token => PrintAsync(message.Payload, token));
        }

        return numbers;
    }

    /// <summary>Hangs at the number that the environment names, so that a kill finds it between a message and what it makes of it.</summary>
    private static async Task<bool> PrintAsync(int number, CancellationToken cancellationToken)
    {
        Console.WriteLine($"got {number}.");
        await Task.Delay(Environment.GetEnvironmentVariable("HANG_AT") == $"{number}" ? Timeout.Infinite : 0, cancellationToken);
        return true;
    }
}
