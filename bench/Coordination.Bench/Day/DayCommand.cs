using Coordination.Testing;

namespace Coordination.Bench.Day;

/// <summary>A fleet whose workers are absent or overloaded.</summary>
internal static class DayCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        if (args.Contains("--help") || args.Any(arg => !Day.All.ContainsKey(arg)))
        {
            Console.WriteLine($"usage: bench/run.sh day [{string.Join("] [", Day.All.Keys)}]   nothing: all of them\n\n{Day.Text}");
            return args.Contains("--help") ? 0 : 2;
        }

        await using var rabbit = await TestServers.StartDedicatedRabbitAsync(default);
        await using var postgres = await TestServers.StartDedicatedPostgresAsync(default, durable: true);
        foreach (var name in args.Length == 0 ? Day.All.Keys : args.AsEnumerable())
        {
            await using var fleet = await Fleet.StartAsync(await rabbit.NewVirtualHostAsync(default), postgres);
            Console.WriteLine($"{name}: {await Day.All[name](fleet)}");
        }

        return 0;
    }
}
