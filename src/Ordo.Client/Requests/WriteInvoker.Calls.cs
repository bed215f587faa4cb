using System.Diagnostics;
using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Sends the writes that are unary calls.
internal sealed partial class WriteInvoker
{
    /// <summary>
    /// Returns the unary call of a request that the stream would carry if the client used a session, or that creates
    /// the session.
    /// </summary>
    public static CallAttempt<IMessage> Bind(IMessage payload) =>
        payload switch
        {
            NextRequest next => Bind(static (member, request, call) => member.Sequences.NextAsync(request, call), next),
            PublishRequest publish => Bind(
                static (member, request, call) => member.Topics.PublishAsync(request, call),
                publish
            ),
            AcquireLockRequest acquire => Bind(
                static (member, request, call) => member.Locks.AcquireLockAsync(request, call),
                acquire
            ),
            CreateSessionRequest create => Bind(
                static (member, request, call) => member.Sessions.CreateSessionAsync(request, call),
                create
            ),
            _ => throw new UnreachableException($"A {payload.GetType().Name} needs a client session."),
        };

    private static CallAttempt<IMessage> Bind<TRequest, TReply>(UnaryRpc<TRequest, TReply> method, TRequest payload)
        where TReply : IMessage
    {
        // A background loop makes the attempts, but they belong to the caller's trace.
        var activity = Activity.Current;
        return async (member, cancellationToken) =>
        {
            Activity.Current = activity is { IsStopped: false } ? activity : null;
            return await member.SendAsync(method, payload, cancellationToken).ConfigureAwait(false);
        };
    }

    /// <summary>Starts the next call that is due, without waiting for its reply.</summary>
    private Task StartCall(MemberConnection connection)
    {
        if (Locked(machine => machine.TakeCall(connection, Now)) is { } call)
        {
            _ = SendCallAsync(call);
        }

        return Task.CompletedTask;
    }

    private async Task SendCallAsync(WriteCall<MemberConnection> call)
    {
        var batch = call.Batch;
        var waitKind = batch.Kind == WriteKind.Unrepeatable ? WaitKind.Pinned : WaitKind.Repeatable;
        IMessage reply;
        try
        {
            OrdoClientTelemetry.RecordRetries(call.IsRetry ? 1 : 0);
            if (call.Session is not null)
            {
                WriteKinds.FindSessionField(batch.Request)!.Accessor.SetValue(batch.Request, call.Session);
            }

            reply = await call
                .Connection.Channel.RunAsync(batch.UnaryCall ?? Bind(batch.Request), call.Timeout, waitKind, _closing)
                .ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The machine must learn of the end of every call, or its caller would wait forever.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Step(machine => machine.OnCallFailed(call, MemberCallException.From(failure), Now));
            return;
        }

        Step(machine => machine.OnCallSucceeded(call, reply, Now));
    }
}
