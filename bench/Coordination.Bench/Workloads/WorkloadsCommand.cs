using System.Runtime.InteropServices;

namespace Coordination.Bench.Workloads;

/// <summary>The subcommand that measures a coding agent and a long chat, with and without Coordination.</summary>
internal static class WorkloadsCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        if (args.Contains("--help"))
        {
            Console.WriteLine(WorkloadOptions.Usage);
            return 0;
        }

        WorkloadOptions options;
        try
        {
            options = WorkloadOptions.Read(args);
        }
        catch (FormatException wrong)
        {
            Console.Error.WriteLine($"{WorkloadOptions.Usage}\n\n{wrong.Message}");
            return 2;
        }

        using var ending = new CancellationTokenSource();
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        var (output, figures) = (Console.Out, new Figures());
        Console.SetOut(Console.Error);
        try
        {
            await using var servers = new Servers();
            await using var provider = new Provider();
            await provider.StartAsync(ending.Token);
            await new Trials(options, provider, servers, figures).MeasureAsync(ending.Token);
            return 0;
        }
        catch (Exception e)
        {
            Console.Error.WriteLine(ending.IsCancellationRequested ? "Interrupted." : $"{e}");
            Console.Error.WriteLine("The tables have only the cases that had ended.");
            return ending.IsCancellationRequested ? 130 : 1;
        }
        finally
        {
            await output.WriteAsync($"{figures}");
        }

        // The first signal ends in good order, the second at once.
        void End(PosixSignalContext signal)
        {
            signal.Cancel = !ending.IsCancellationRequested;
            ending.Cancel();
        }
    }
}
