using Coordination.Contracts;
using Coordination.Persistence;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>Holds back one message of the next run tree, so that something else can happen between it and the one before.</summary>
internal sealed class HeldMessage : IReceiveObserver, IDisposable
{
    private readonly TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource handled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConnectHandle connection;
    private readonly int number;
    private readonly Task release;
    private ReceiveContext? held;
    private int count;

    /// <param name="installation">Its host receives the message.</param>
    /// <param name="number">Counts from 1, after the submission of the root.</param>
    /// <param name="release">Lets the message pass.</param>
    public HeldMessage(Installation installation, int number, Task release)
    {
        (this.number, this.release) = (number, release);
        connection = installation.Operator.GetRequiredService<OwnBus>().Instance.Bus.ConnectReceiveObserver(this);
    }

    public Task Reached => reached.Task;

    public Task Handled => handled.Task;

    public Task PreReceive(ReceiveContext context)
    {
        var isOfRun = context.TransportHeaders.Get<string>(EnvelopeHeaders.Contract)?.Split('.') is ["run" or "step", ..];
        if (!isOfRun || Interlocked.Increment(ref count) != number + 1)
            return Task.CompletedTask;
        held = context;
        reached.SetResult();
        return release;
    }

    public Task PostReceive(ReceiveContext context)
    {
        if (context == held)
            handled.TrySetResult();
        return Task.CompletedTask;
    }

    public Task PostConsume<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType)
        where T : class => Task.CompletedTask;

    public Task ConsumeFault<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType, Exception exception)
        where T : class => Task.CompletedTask;

    public Task ReceiveFault(ReceiveContext context, Exception exception) => Task.CompletedTask;

    public void Dispose() => connection.Disconnect();
}
