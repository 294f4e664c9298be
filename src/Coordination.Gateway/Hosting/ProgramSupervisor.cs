using System.ComponentModel;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Gateway;

/// <summary>The application around a program: a worker, or a whole installation.</summary>
internal interface IProgramApplication
{
    /// <summary>Whether a file that the running application has read has changed since.</summary>
    bool IsOutdated => false;

    /// <summary>Finds what would fail <see cref="Build"/>, while the previous application still serves.</summary>
    /// <exception cref="GatewayException">The program or a file is invalid.</exception>
    void Check(ProgramConnection program) { }

    /// <summary>Builds an application with <see cref="ProgramSupervisor.AddTo"/>.</summary>
    /// <exception cref="GatewayException">The program's <c>hello</c> is invalid.</exception>
    IHost Build(ProgramConnection program);

    /// <summary>Starts it. The token may cancel only the waits that precede its first step.</summary>
    Task StartAsync(IHost host, ProgramConnection program, CancellationToken cancellationToken);
}

/// <summary>
/// Runs a program and its application until a stop. After a crash or an edit, it starts the program again. The application keeps running, unless the new process
/// announces other agents.
/// </summary>
internal sealed class ProgramSupervisor(GatewayOptions options, GatewaySettings settings, IProgramApplication application, ILogger logger)
{
    private static readonly string[] Announcements = ["protocol", "sdk", "agents", "voters", "backends", "defaults", "knownDefaults"];
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(20);

    /// <summary>A hung program ends itself this long after <see cref="GatewaySettings.DeadAfter"/>, so that its gateway notices the hang first.</summary>
    private static readonly TimeSpan ExitDelay = TimeSpan.FromSeconds(5);

    private ProgramConnection? program;
    private ProgramWorker? worker;

    /// <summary>Completes when the current process is lost. Its result is the task that cleans up.</summary>
    private TaskCompletionSource<Task> crash = new();
    private CancellationToken edited;
    private int quickCrashes;

    /// <summary>Returns a token that fires at the next edit of the program's files; null if they are not watched.</summary>
    public Func<CancellationToken>? NextEdit { get; init; }

    /// <summary>Whether a process has connected, and has neither ended nor been given up as dead.</summary>
    public bool HasProgram => program is { IsClosed: false };

    /// <summary>Adds the program's agents, and what supervises them.</summary>
    public static void AddTo(IServiceCollection services, ProgramConnection program, GatewaySettings settings) =>
        services
            .AddStrictChecks()
            .AddRemoteAgents(program)
            .AddSingleton(settings)
            .AddSingleton<ProgramSilence>()
            .AddSingleton<ProgramWorker>()
            .AddSingleton<SuspectIsolation>()
            .ConfigureWorkers(worker => worker.DrainsBeforeShutdown = true);

    /// <summary>Returns after a graceful stop. A crash that no restart follows ends this process with code 1.</summary>
    /// <exception cref="GatewayException">The program does not start, or is refused.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await StartProgramAsync(cancellationToken);
            while (await ServeApplicationAsync(cancellationToken))
            {
                logger.LogInformation("The agents or their settings have changed, so the worker starts again");
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested || program is { Draining.IsCompleted: true })
        {
            // The stop has come while no step was running.
        }
        finally
        {
            await (program?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    /// <summary>Returns true if a new process needs another application.</summary>
    private async Task<bool> ServeApplicationAsync(CancellationToken cancellationToken)
    {
        var host = application.Build(program!);
        await using var disposal = (IAsyncDisposable)host;
        var announced = program!.Hello;
        host.Services.GetRequiredService<Suspects>().Isolate = host.Services.GetRequiredService<SuspectIsolation>().IsolateAsync;
        worker = host.Services.GetRequiredService<ProgramWorker>();
        worker.Attach(program);
        await StartApplicationAsync(host, cancellationToken);
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.ApplicationStopping);
        var restarts = options.Command.Count > 0 && (settings.Restart ?? ProgramDefaults.Of(host.Services).RestartsPrograms);
        try
        {
            while (await ServeProcessAsync(restarts || NextEdit is not null, stop.Token))
            {
                await StartProgramAsync(stop.Token);
                if (
                    application.IsOutdated
                    || !Announcements.All(name => JsonElement.DeepEquals(announced.Value(name), program.Hello.Value(name)))
                )
                {
                    return true;
                }

                host.Services.GetRequiredService<ProgramBuild>().Replace(program.Hello.TextOrNull("build"));
                worker.Attach(program);
                logger.LogInformation("The program has restarted");
            }

            return false;
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }
    }

    /// <summary>An application may wait for its servers, and a SIGTERM to the program ends that wait.</summary>
    private async Task StartApplicationAsync(IHost host, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var starting = application.StartAsync(host, program!, stop.Token);
        if (await Task.WhenAny(starting, program!.Draining) != starting)
        {
            await stop.CancelAsync();
        }

        await starting;
    }

    /// <summary>Serves the current process to its end. Returns true if another one is to follow.</summary>
    private async Task<bool> ServeProcessAsync(bool restarts, CancellationToken stop)
    {
        var started = TimeProvider.System.GetTimestamp();
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(stop, edited))
        {
            await Task.WhenAny(crash.Task, program!.Draining, Task.Delay(Timeout.Infinite, either.Token));
        }

        if (!program.IsClosed)
        {
            logger.LogInformation("{Cause}, so the gateway drains", CauseOfDrain(stop));
            await worker!.DrainAsync();
        }

        var isStopping = stop.IsCancellationRequested || program.Draining.IsCompleted;
        if (program.Loss is null)
        {
            return !isStopping;
        }

        await await crash.Task;
        if (isStopping || !restarts)
        {
            logger.LogCritical("{Loss} The gateway exits. Its steps resume in another worker, or after its next start", program.Loss);
            // A graceful shutdown would end the API's streams in order, and a chat page resumes only a stream that breaks.
            Environment.Exit(1);
        }

        logger.LogError("{Loss} The gateway starts it again", program.Loss);
        quickCrashes = TimeProvider.System.GetElapsedTime(started) < StableAfter ? quickCrashes + 1 : 0;
        await Task.Delay(Backoff.After(quickCrashes, MinBackoff, MaxBackoff), stop);
        return true;
    }

    private string CauseOfDrain(CancellationToken stop) =>
        stop.IsCancellationRequested ? "A stop was requested"
        : program!.Draining.IsCompleted ? "The program or its launcher was asked to stop"
        : "A file has changed";

    private async Task StartProgramAsync(CancellationToken stop)
    {
        crash = new(TaskCreationOptions.RunContinuationsAsynchronously);
        while (true)
        {
            edited = NextEdit?.Invoke() ?? CancellationToken.None;
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, edited);
            try
            {
                program = await ProgramConnection.OpenAsync(SupervisedOptions(), either.Token);
                application.Check(program);
                return;
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                // The starting process may have read the file before the edit.
            }
            catch (GatewayException failure) when (NextEdit is not null && failure.InnerException is not Win32Exception)
            {
                // No edit repairs a command that cannot be executed.
                await (program?.DisposeAsync() ?? ValueTask.CompletedTask);
                await AwaitEditAsync(failure, stop);
            }
        }
    }

    private GatewayOptions SupervisedOptions() =>
        options with
        {
            Lost = OnLost,
            ConnectTimeout = settings.StartTimeout ?? options.ConnectTimeout,
            // The gateway can kill only a program that it has started.
            ExitAfter = options.Command.Count == 0 ? settings.DeadAfter + ExitDelay : null,
        };

    private async Task AwaitEditAsync(GatewayException failure, CancellationToken stop)
    {
        logger.LogError("{Failure} Waiting for a file to change", failure.Message);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, edited);
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    private void OnLost() => crash.TrySetResult(worker!.CrashAsync());
}
