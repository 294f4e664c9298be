using System.Runtime.InteropServices;
using Coordination.Testing;

namespace Coordination.Bench.Peers;

/// <summary>The subcommands that measure runs of five steps in processes of their own.</summary>
internal static class PeersCommand
{
    public static async Task<int> RunAsync(Subject subject, string[] args)
    {
        using var ending = new CancellationTokenSource();
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        if (args is [OurProgram.Argument])
            return await OurProgram.RunAsync(ending.Token);
        if (args.Contains("--help"))
        {
            Console.WriteLine(Options.Usage);
            return 0;
        }

        Options options;
        try
        {
            options = Options.Read(subject, args);
        }
        catch (FormatException wrong)
        {
            Console.Error.WriteLine($"{Options.Usage}\n\n{wrong.Message}");
            return 2;
        }
        if (options.Subject == Subject.Waiting && Pooler.Program is null)
        {
            Console.Error.WriteLine("waiting needs PgBouncer, which is not installed: apt-get install pgbouncer");
            return 2;
        }

        var output = Console.Out;
        Console.SetOut(Console.Error);
        try
        {
            return await MeasureAsync(ending.Token) ? 0 : 1;
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            Console.Error.WriteLine("Interrupted: no figures.");
            return 130;
        }

        async Task<bool> MeasureAsync(CancellationToken ct)
        {
            Console.Error.WriteLine("starting RabbitMQ and PostgreSQL");
            await using var rabbit = await TestServers.StartDedicatedRabbitAsync(ct, hostNetwork: true);
            await using var postgres = await TestServers.StartDedicatedPostgresAsync(ct, durable: true, hostNetwork: true);
            return await (
                options.Subject switch
                {
                    Subject.Teams => TeamCost.MeasureAsync(rabbit, postgres, options.Rounds, options.Window, output, ct),
                    Subject.Waiting => Waiting.MeasureAsync(rabbit, postgres, options.Rounds, options.Window, output, ct),
                    Subject.Models => SlowModels.MeasureAsync(rabbit, postgres, options.InFlight, output, ct),
                    Subject.FirstPart => FirstPart.MeasureAsync(rabbit, postgres, output, ct),
                    Subject.Memory => LongRun.MeasureAsync(rabbit, postgres, options.Duration, output, ct),
                    _ => Comparison.MeasureAsync(rabbit, postgres, options, output, ct),
                }
            );
        }

        // The first signal ends in good order, the second at once.
        void End(PosixSignalContext signal)
        {
            signal.Cancel = !ending.IsCancellationRequested;
            ending.Cancel();
        }
    }
}
