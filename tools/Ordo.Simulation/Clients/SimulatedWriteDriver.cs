using Google.Protobuf;
using Grpc.Core;
using Ordo.Client;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Runs the real client's <see cref="WriteMachine{TConnection}"/> over simulated connections, as
/// <see cref="WriteInvoker"/> does over gRPC. It makes no decision about a write.
/// </summary>
/// <remarks>Tokens, TLS errors and the move to the leader are left to the client's own tests.</remarks>
internal sealed class SimulatedWriteDriver(SimulationWorld world, SeededRandom random, Func<SimulatedHost> pickHost)
{
    /// <summary>How often a connection breaks just before a reply would have arrived.</summary>
    private const double LostReplyChance = 0.02;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);

    private readonly WriteMachine<SimulatedFrontEnd> _machine = new(
        new WriteSettings(StallTimeout, new RetryPolicy(new Random(random.Next(int.MaxValue))), CreateNonce: () =>
            random.NextUInt64() >> 1
        )
    );

    private readonly Batcher _batcher = new(useSessions: true);
    private readonly Instant _startedAt = world.EventQueue.Now;
    private readonly List<SimulatedWrite> _writes = [];
    private readonly List<WriteCall<SimulatedFrontEnd>> _calls = [];
    private SimulatedFrontEnd? _connection;

    /// <summary>The identity of the open stream, or null. Replies for an earlier stream are dropped.</summary>
    private object? _stream;
    private bool _isTickScheduled;

    public ulong SessionId => _machine.SessionId;

    private TimeSpan Now => world.EventQueue.Now - _startedAt;

    /// <summary>Starts a write. The writes of one moment are sent together, so that they can be merged.</summary>
    public void Submit(SimulatedWrite write)
    {
        write.Predecessors = _writes.FindAll(earlier => AreCallsForOneName(earlier.Request, write.Request));
        _writes.Add(write);
        if (_batcher.Add(write, Now) is { } batch)
        {
            _machine.Submit(batch, Now);
        }

        world.EventQueue.ScheduleAfter(TimeSpan.Zero, Run);
    }

    /// <summary>Cancels a write, unless it has ended. One that may have taken effect still gets its outcome.</summary>
    public void Cancel(SimulatedWrite write)
    {
        if (write.Batch is not { } batch)
        {
            return;
        }

        var error = batch.Cancel(write);
        _machine.OnCallerCanceled(batch, Now);
        if (write.IsCanceled)
        {
            world.Counters.WritesCanceledInFlight++;
        }
        else
        {
            write.Failure = error;
            Resume(write);
        }

        Run();
    }

    /// <summary>Stops an idle client without acknowledging its responses or deleting its session.</summary>
    public void Kill() => _machine.Close();

    private static bool AreCallsForOneName(IMessage first, IMessage second)
    {
        return GetName(first) is { } name && name == GetName(second);

        static object? GetName(IMessage request) =>
            request is NextRequest or PublishRequest
                ? null
                : request.Descriptor.FindFieldByName("name").Accessor.GetValue(request);
    }

    /// <summary>Carries out the machine's effects, and sends what it has ready.</summary>
    private void Run()
    {
        var effects = _machine.TakeEffects(new());
        if (effects.FailedConnections.Any(failed => failed.Connection == _connection))
        {
            EndAttempts(new MemberCallException(StatusCode.Unavailable, "Closed."), next: null);
        }

        if (effects.SilentConnections.Contains(_connection!))
        {
            AskAboutSilentMember(_connection!);
        }

        if (effects.Acknowledgment is { } acknowledgment && _connection is not null)
        {
            _connection.Call(acknowledgment, session: null, (_, _) => { });
        }

        foreach (var write in effects.EndedCallers)
        {
            Resume((SimulatedWrite)write);
        }

        Send();
        if (!_isTickScheduled && (_machine.IsBusy || _machine.AcknowledgeAt is not null))
        {
            _isTickScheduled = true;
            world.EventQueue.ScheduleAfter(WriteMachine<SimulatedFrontEnd>.TickInterval, Tick);
        }
    }

    private void Resume(SimulatedWrite write)
    {
        _writes.Remove(write);
        write.Resume();
    }

    private void Tick()
    {
        _isTickScheduled = false;
        if (_connection is { Process.HasEnded: true })
        {
            BreakConnection();
        }

        _machine.Tick(Now, "Simulated.");
        Run();
    }

    private void Send()
    {
        if (
            _connection is null
            && _machine.IsBusy
            && pickHost() is { ProcessWithStartedMember.CanHandshake: true } host
        )
        {
            _connection = new SimulatedFrontEnd(world, host.ProcessWithStartedMember);
        }

        if (_connection is null)
        {
            return; // The next tick tries another member.
        }

        while (_machine.TakeCall(_connection, Now) is { } call)
        {
            SendCall(call);
        }

        if (_stream is null && _machine.NeedsStream)
        {
            _stream = new object();
            _machine.OnStreamOpened(_connection);
        }

        while (_machine.TakeFrame(Now)?.Message is { } frame)
        {
            SendFrame(frame);
        }
    }

    private void SendFrame(ExecuteRequest frame)
    {
        foreach (var item in frame.Items)
        {
            world.Counters.MergedKeyedRequests += item.NextGroup?.Requests is [{ HasDate: false }, ..] ? 1 : 0;
            world.Counters.MergedDocumentRequests += item.NextGroup?.Requests is [{ HasDate: true }, ..] ? 1 : 0;
            RecordAttempt(frame.SessionId, item.RequestNumber, item.Nonce);
        }

        var (connection, stream) = (_connection!, _stream);
        connection.Execute(frame, (reply, answer) =>
        {
            if (_stream == stream)
            {
                Receive(connection, answer, () => _machine.OnReplyFrame(reply, hasClientMoved: false, Now));
            }
        });
    }

    private void SendCall(WriteCall<SimulatedFrontEnd> call)
    {
        _calls.Add(call);
        if (call.Session is { } session)
        {
            RecordAttempt(session.SessionId, session.RequestNumber, session.Nonce);
            world.Counters.OverlappingSessionCalls += _calls.Count(other => other.Session is not null) > 1 ? 1 : 0;
        }

        call.Connection.Call(call.Batch.Request, call.Session?.ToRequestId(), (reply, answer) =>
        {
            if (_calls.Contains(call))
            {
                Receive(call.Connection, answer, () => EndCall(call, reply));
            }
        });
        world.EventQueue.ScheduleAfter(call.Timeout, () =>
        {
            if (_calls.Remove(call))
            {
                _machine.OnCallFailed(call, new MemberCallException(StatusCode.DeadlineExceeded, "Timed out."), Now);
                Run();
            }
        });
    }

    private void EndCall(WriteCall<SimulatedFrontEnd> call, OperationResult<IMessage> reply)
    {
        _calls.Remove(call);
        if (reply.IsError)
        {
            _machine.OnCallFailed(call, new MemberCallException(reply.Error.ToProblem().ToRpcException()), Now);
        }
        else
        {
            _machine.OnCallSucceeded(call, reply.Value, Now);
        }
    }

    /// <summary>The callers of one request number must get their results in the order of their calls.</summary>
    private void RecordAttempt(ulong sessionId, ulong requestNumber, ulong nonce)
    {
        var senders = FindSenders(requestNumber);
        var index = 0;
        foreach (var write in senders)
        {
            write.RecordAttempt(new CallerAttempt(sessionId, requestNumber, nonce, index));
            index += write.IsInvalid ? 0 : 1;
            world.Counters.MergedInvalidRequests += write.IsInvalid && senders.Count > 1 ? 1 : 0;
        }
    }

    private List<SimulatedWrite> FindSenders(ulong requestNumber) =>
        _writes.FindAll(write =>
            write.Batch is { Outcome.IsAwaitingReply: true } batch && batch.RequestNumber == requestNumber
        );

    /// <summary>Passes a reply to the machine, unless it is lost.</summary>
    private void Receive(SimulatedFrontEnd connection, MemberAnswer answer, Action deliver)
    {
        // The attempt also ends with an unknown outcome if a frozen member has said nothing at all.
        if (answer.Outcome == AttemptOutcome.Unknown && connection.Process.IsPaused)
        {
            return;
        }

        if (connection.Process.HasEnded || random.NextBool(LostReplyChance))
        {
            BreakConnection();
        }
        else
        {
            foreach (var (id, result) in answer.Results.Where(item => IsStillNeeded(item.Id)))
            {
                CheckResponse(id, result);
            }

            deliver();
        }

        Run();
    }

    private bool IsStillNeeded(SessionRequestId id) =>
        FindSenders(id.RequestNumber)
            .Exists(write => write.Attempts[^1].SessionId == id.SessionId && write.Attempts[^1].Nonce == id.Nonce);

    /// <summary>Checks the cluster's response to a request that the client still needs.</summary>
    private void CheckResponse(SessionRequestId id, in CommandResult result)
    {
        var checker = world.Checkers.ExactlyOnceChecker;
        if (result.Status == CommandStatus.SessionNotFound)
        {
            world.Counters.RequestsInEvictedSessions++;
            world.Counters.ExecutedRequestsRetriedAfterEviction += checker.FindExecution(id) is null ? 0 : 1;
        }
        else if (result.ExceedsResponseQuota)
        {
            world.Counters.RequestsThrottled++;
        }
        else if (!result.ExceedsBudget)
        {
            checker.CheckResponse(id, result);
        }
    }

    private void AskAboutSilentMember(SimulatedFrontEnd silent)
    {
        var silentHost = silent.Process.Host;
        var silentId = silentHost.MemberId.Value;
        foreach (var host in world.Hosts.Where(host => host != silentHost))
        {
            if (host.ProcessWithStartedMember is not { CanHandshake: true } process)
            {
                continue;
            }

            var other = new SimulatedFrontEnd(world, process);
            if (SilentMemberRule.HasClusterLeft((uint)silentId, other.GetStatus(silentId)))
            {
                world.Counters.SilentMembersLeft++;
                EndAttempts(MemberCallException.Interruption(), next: other);
                return;
            }
        }
    }

    private void BreakConnection() =>
        EndAttempts(new MemberCallException(StatusCode.Unavailable, "Reset."), next: null);

    /// <summary>Replaces the connection. Its requests may still be executed, but their replies are dropped.</summary>
    private void EndAttempts(MemberCallException failure, SimulatedFrontEnd? next)
    {
        if (_stream is not null)
        {
            _stream = null;
            _machine.OnStreamClosed(_connection!, failure);
        }

        _calls.ForEach(call => _machine.OnCallFailed(call, failure, Now));
        _calls.Clear();
        _connection = next;
        world.EventQueue.ScheduleAfter(TimeSpan.Zero, Run);
    }
}
