using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;

namespace Coordination.Gateway;

/// <summary>
/// The code of one scope, which runs in the program: a step's own code, or one call of an effect. An activation takes the place of the thread that the scheduler counts:
/// 1. the gateway holds the scope, and sends its start or one result;
/// 2. the program runs the scope's code until none of it is ready, and sends its new requests in one batch;
/// 3. the gateway makes each request in the flow of its <c>after</c>, and releases the scope.
/// A suspension or a backoff is not delivered, because the program's frameworks would catch it. The scope's queue guards its state.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has neither a timer nor a wait handle.")]
internal sealed class RemoteScope
{
    /// <summary>For this long after a suspension, a request shows that the step was not idle.</summary>
    private static readonly TimeSpan LateCallTime = TimeSpan.FromSeconds(5);

    private readonly bool isCall;
    private readonly CancellationToken stop;
    private readonly SerialQueue queue;

    /// <summary>Null for a probe, which is no scope of the history.</summary>
    private readonly ScopeScheduler? scheduler;

    /// <summary>Its continuations run inside the activation, so the scheduler sees the return before it delivers another result.</summary>
    private readonly TaskCompletionSource<JsonElement> result = new();
    private readonly Dictionary<int, ExecutionContext> flows = new() { [0] = ExecutionContext.Capture()! };
    private readonly Dictionary<int, RemoteRequest> open = [];

    /// <summary>The program has the first activation, and the others wait for it.</summary>
    private readonly Queue<Activation> activations = new();
    private readonly CancellationTokenSource returned = new();
    private readonly ClosingStreams streams;
    private readonly SentBodies bodies = new();

    /// <summary>Only a step with older defaults gets this far with a backoff.</summary>
    private EffectFailure? backoff;
    private int lastRequest;
    private bool hasEnded;

    /// <summary>Why the scope's code is over; null while it runs.</summary>
    private string? reason;

    private RemoteScope(RemoteExecution execution, bool isCall, CancellationToken stop)
    {
        (Execution, this.isCall, this.stop) = (execution, isCall, stop);
        scheduler = execution.Context.Session.Scheduler.Current is { Call: null } flow ? flow.Scope : null;
        queue = new SerialQueue(Fail);
        streams = new ClosingStreams(execution.Context.Session, open);
        Id = execution.Program.Open(batch => queue.PostAwaited(() => ReceiveAsync(batch)), bodies.Add);
    }

    public long Id { get; }
    public RemoteExecution Execution { get; }

    /// <summary>Fires when the code has returned a value. That aborts a read which has lost a race, so that the step need not wait for it.</summary>
    public CancellationToken Returned => returned.Token;

    private bool IsAnswerCheck { get; init; }

    /// <summary>Sends the message that starts a scope, and returns the value with which its code returns.</summary>
    public static Task<JsonElement> RunAsync(RemoteExecution execution, JsonObject opening, bool isCall, CancellationToken stop) =>
        new RemoteScope(execution, isCall, stop).RunAsync(opening);

    /// <summary>The same for the check of a model's answer. It may make no request, and its error counts like one of the agent's own code.</summary>
    public static Task<JsonElement> CheckAnswerAsync(RemoteExecution execution, JsonObject opening, CancellationToken stop) =>
        new RemoteScope(execution, isCall: true, stop) { IsAnswerCheck = true }.RunAsync(opening);

    private async Task<JsonElement> RunAsync(JsonObject opening)
    {
        if (!isCall)
        {
            Execution.Program.Unstarted.Add(Id, stop);
        }

        var hold = scheduler?.HoldActivation();
        queue.Post(() => Begin(new Activation(opening, After: 0, hold)));
        using var stopping = stop.UnsafeRegister(_ => queue.Post(Stop), null);
        using var ending = Execution.Program.Ended.UnsafeRegister(_ => queue.Post(Stop), null);
        return await result.Task;
    }

    /// <inheritdoc cref="RemoteRequest.Await"/>
    public void Await<T>(RemoteRequest request, Task<T> call, Func<T, object?> value)
    {
        open.Add(request.Id, request);
        _ = AwaitAsync();

        async Task AwaitAsync()
        {
            var (answer, error) = ((JsonNode?)null, (Exception?)null);
            try
            {
                answer = WrittenJson.Of(value(await call));
            }
            catch (Exception failure)
            {
                error = failure;
            }

            if (request.Op is "sleep" or "receive" or "child" or "vote")
            {
                // This wait may have won a race against a question, which stays open and would hide the next one.
                Execution.Context.Session.QuestionRank++;
            }

            var suspension = Execution.Context.Suspension;
            var signal =
                error is SuspendSignal or InputRequiredException ? error
                : suspension.BlocksCaller ? EffectScope.Current?.SuspendedBy ?? suspension.Signal
                : null;
            var hold = scheduler?.HoldActivation();
            queue.Post(() => Deliver(request, answer, error, signal, hold));
        }
    }

    private void Deliver(RemoteRequest request, JsonNode? value, Exception? error, Exception? signal, ScopeScheduler.ActivationHold? hold)
    {
        open.Remove(request.Id);
        Execution.Errors.NoteEnd(request, error);
        if (signal is not null)
        {
            Finish("suspended", signal);
        }
        else if (!isCall && stop.IsCancellationRequested)
        {
            Stop();
        }
        else if (error is not null && StepBackoff.BackoffIn(error) is { } waiting)
        {
            backoff = backoff?.RetryAfter <= waiting.RetryAfter ? backoff : waiting;
        }
        else if (reason is null)
        {
            var message = new JsonObject { ["type"] = "deliver", ["request"] = request.Id };
            message[error is null ? "value" : "error"] = error is null
                ? value
                : JsonSerializer.SerializeToNode(Execution.Errors.Describe(error), JsonSerializerOptions.Web);
            Begin(new Activation(message, request.IsImmediate ? request.After : request.Id, hold));
            return;
        }

        Settle();
        hold?.Release();
    }

    private void Begin(Activation activation)
    {
        activation.Message["scope"] = Id;
        if (scheduler is { IsReplaying: true } && !isCall)
        {
            activation.Message["isReplay"] = true;
        }

        activation.Message["bodies"] =
            scheduler is { Replay.IsOver: false } && RecordedBodies.MayRecognize(scheduler.Step) ? "onRequest" : "atOnce";
        activations.Enqueue(activation);
        if (activations.Count == 1)
        {
            Execution.Program.Send(activation.Message);
        }
    }

    private async Task ReceiveAsync(JsonElement batch)
    {
        if (reason is not null)
        {
            NoteLateCall(batch);
            return;
        }

        var activation = batch.Flag("ends") && activations.Count > 0 ? activations.Dequeue() : null;
        var hold = activation?.Hold ?? scheduler?.HoldActivation();
        try
        {
            HashSet<int> made = [];
            var requests = streams.TakePostponed().Concat(batch.Items("requests").Select(Read));
            foreach (
                var request in requests
                    .TakeWhile(_ => reason is null)
                    .Where(request => !streams.Postpones(request, isReplay: scheduler is { Replay.IsOver: false }))
            )
            {
                // A request of another flow may follow a real timer that has happened to fire during this activation.
                var isPrompt = request.After == activation?.After || made.Contains(request.After);
                made.Add(request.Id);
                if (request.Json.Member("digest") is not null && (bodies.Has(request) || !IsRecognized(request)))
                {
                    // The scope stays held and its queue waits, so the requests keep their order and their activation.
                    using var over = CancellationTokenSource.CreateLinkedTokenSource(Execution.Program.Ended, isCall ? default : stop);
                    request.Body = await bodies.TakeAsync(request, over.Token);
                }

                Make(request, isPrompt ? hold : null);
            }

            if (activation is not null && activations.TryPeek(out var next))
            {
                Execution.Program.Send(next.Message);
            }

            Settle();
        }
        catch (Exception error)
        {
            Fail(error);
        }
        finally
        {
            hold?.Release();
        }
    }

    private RemoteRequest Read(JsonElement json)
    {
        var request = new RemoteRequest(this, json, new CancellationTokenSource());
        lastRequest = request.Id > lastRequest ? request.Id : throw OutOfOrder(request);
        return request;
    }

    private static ArgumentException OutOfOrder(RemoteRequest request) =>
        new($"Request {request.Id} must have a higher id than the last one, and follow an earlier request.", nameof(request));

    private ExecutionContext FlowOf(RemoteRequest request) => flows.GetValueOrDefault(request.After) ?? throw OutOfOrder(request);

    private bool IsRecognized(RemoteRequest request)
    {
        var isRecognized = false;
        ExecutionContext.Run(FlowOf(request), _ => isRecognized = Execution.Handlers.Any(handler => handler.TryRecognize(request)), null);
        return isRecognized;
    }

    private void Make(RemoteRequest request, ScopeScheduler.ActivationHold? activation)
    {
        var flow = FlowOf(request);
        Execution.NoteRequest(request.Op);
        if (activation is null)
        {
            InFlow();
        }
        else
        {
            activation.Run(InFlow);
        }

        void InFlow() =>
            ExecutionContext.Run(
                flow,
                _ =>
                {
                    CallingAgent.Name = request.Json.TextOrNull("agent");
                    Dispatch(request);
                    flows[request.Id] = request.Flow ?? ExecutionContext.Capture()!;
                },
                null
            );
    }

    private void Dispatch(RemoteRequest request)
    {
        if (IsAnswerCheck)
        {
            var error =
                request.Op != "return" ? RunningCheck.Refusal()
                : request.Json.Member("error") is { } json ? Execution.Errors.Read(json, isCall: false, stop)
                : null;
            Finish("finished", error, request.Json.Value("value"));
        }
        else if (request.Op == "cancel")
        {
            open.GetValueOrDefault(request.Json.Count("target") ?? 0)?.Cancel();
        }
        else if (request.Op == "lost")
        {
            NoteRace(request.Json.Count("target") ?? 0, request.Json.Flag("isLost"));
        }
        else if (request.Op == "close")
        {
            streams.Close(request.Json.Count("target") ?? 0);
        }
        else if (request.Op == "return")
        {
            var error = request.Json.Member("error") is { } json ? Execution.Errors.Read(json, isCall, stop) : null;
            if (isCall && request.Json.TextOrNull("unrecordable") is { } cause)
            {
                EffectScope.Current?.Unrecordable = Text.Bounded(cause, 400);
            }

            if (isCall && request.Json.TextOrNull("changed") is { } problem)
            {
                var session = request.Context.Session;
                Action<string> report = session.Defaults.WatchesToolContexts ? session.Unrecorded.Changed : session.Warn;
                report(Text.Bounded(problem, 400));
            }

            if (isCall)
            {
                ToolNotes.Write(request.Json.Member("notes"));
                EffectScope.Current?.Guard?.NoteReported(request.Json.Flag("randomKey"), request.Json.Flag("resent"));
            }

            Finish("finished", error, request.Json.Value("value"));
            _ = error is null && open.Count > 0 ? returned.CancelAsync() : null;
        }
        else if (!Execution.Handlers.Any(handler => handler.TryMake(request)))
        {
            throw new ArgumentException(
                $"The gateway does not know the request '{Text.Bounded(request.Op, 50)}'. Upgrade the coordination command.",
                nameof(request)
            );
        }
    }

    /// <summary>Notes that a request has lost a race, or that the code awaits it again. The flow that follows the request has its number.</summary>
    private void NoteRace(int target, bool isLost)
    {
        if (scheduler is null || !open.ContainsKey(target))
        {
            return;
        }

        var number = 0;
        ExecutionContext.Run(flows[target], _ => number = scheduler.Step.Current.After, null);
        lock (scheduler.Step.Gate)
        {
            if (scheduler.Open.FirstOrDefault(call => call.Request.Number == number) is { } racer)
            {
                (racer.IsReportedLost, racer.HasLostToChild) = (isLost, scheduler.LastDelivered?.Kind == RequestKind.ChildRun);
            }
        }
    }

    /// <summary>A call may be acting, so only its return ends it.</summary>
    private void Stop()
    {
        if (!isCall || scheduler is null || Execution.Program.IsClosed)
        {
            Finish("cancelled", new OperationCanceledException(stop));
            Settle();
        }
        else if (reason is null)
        {
            Execution.Program.Send(new JsonObject { ["type"] = "abort", ["scope"] = Id });
        }
    }

    /// <summary>Ends the scope for a refused request. A <see cref="PermanentFailure"/> would tell the engine that a call has not acted.</summary>
    private void Fail(Exception error)
    {
        var detail = error is ArgumentException invalid ? Text.Cause(invalid) : error.Message;
        Finish(
            "cancelled",
            error is not (ArgumentException or InvalidOperationException or PermanentFailure) ? error
                : isCall
                    ? new CallFailedException(new CallVerdict(Certain: false, Retryable: false, ReasonCode.ContractInvalid, detail), error)
                : error as PermanentFailure ?? new PermanentFailure(detail, ReasonCode.ContractInvalid)
        );
        Settle();
    }

    private void Finish(string why, Exception? error, JsonElement value = default)
    {
        if (reason is not null)
        {
            return;
        }

        reason = why;
        _ = error is null ? result.TrySetResult(value) : result.TrySetException(error);
        while (activations.TryDequeue(out var activation))
        {
            activation.Hold?.Release();
        }
    }

    /// <summary>Lets a backoff end the code once nothing else can go on. The program keeps the functions of its requests until all have ended.</summary>
    private void Settle()
    {
        if (backoff is not null && activations.Count == 0 && open.Values.All(request => request.IsTimeLimit))
        {
            Finish("suspended", backoff);
        }

        if (reason is null || open.Count > 0 || hasEnded)
        {
            return;
        }

        hasEnded = true;
        flows.Clear();
        Execution.Program.Send(
            new JsonObject
            {
                ["type"] = "end",
                ["scope"] = Id,
                ["reason"] = reason,
            }
        );
        _ = Detached.Invoke(ForgetAsync);
    }

    private async Task ForgetAsync()
    {
        await Task.Delay(reason == "suspended" && !isCall ? LateCallTime : TimeSpan.Zero);
        Execution.Program.Forget(Id);
    }

    private void NoteLateCall(JsonElement batch)
    {
        if (
            reason == "suspended"
            && !isCall
            && batch.Items("requests").Any(request => request.Text("op") is not ("cancel" or "close" or "lost" or "return"))
        )
        {
            lock (scheduler!.Step.Gate)
            {
                scheduler.Step.Idle.LateCall();
            }
        }
    }

    /// <param name="Message">Opens the activation.</param>
    /// <param name="After">The flow that it continues.</param>
    /// <param name="Hold">Keeps the scheduler from delivering another result.</param>
    private sealed record Activation(JsonObject Message, int After, ScopeScheduler.ActivationHold? Hold);
}
