using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.FlowControl;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using ReadLevel = Ordo.Protocol.V1.ReadLevel;

namespace Ordo.Server.Operations;

/// <summary>
/// Holds the member and the limits for one front end, such as the API port or the in-process transport. All calls
/// through that front end share this object.
/// </summary>
/// <param name="RequestTimeout">The longest time that a call waits for one command or read.</param>
/// <param name="Stopping">Canceled just before the member stops, which ends all streams.</param>
internal sealed record OperationHost(MemberHost Member, TimeSpan RequestTimeout, CancellationToken Stopping)
{
    /// <summary>
    /// The calls that are downloading a backup, by user ID. The calls of cluster admins are not listed.
    /// </summary>
    public ConcurrentDictionary<ulong, OperationCall> RunningBackups { get; } = new();

    /// <summary>Returns when the certificate of the API port expires, or null without TLS.</summary>
    public Func<DateTimeOffset?> GetCertificateExpiry { get; init; } = static () => null;

    /// <summary>Verifies the JSON Web Tokens of the API port. It is null for the in-process transport.</summary>
    public JwtVerifier? Jwts { get; init; }

    public ClusterTimeRefresher ClusterTime { get; } =
        new(
            async command => await Member.SubmitAsync(Principal.System, command, session: null, RequestTimeout),
            Member.Clock
        );

    public CleanupSubmitter Cleanup { get; } =
        new(
            async command =>
                (await Member.SubmitAsync(Principal.System, command, session: null, RequestTimeout)).Failure is null,
            Member.Clock,
            Stopping
        );
}

/// <summary>One call of an operation, independent of its transport.</summary>
/// <param name="deadline">The client's deadline in UTC, or <see cref="DateTime.MaxValue"/> if it has none.</param>
internal sealed class OperationCall(OperationHost host, Caller caller, DateTime deadline)
{
    // The deadline is converted once, so that a later change of the wall clock does not affect the call.
    private readonly TimeSpan _clientTimeout = GrpcDeadline.GetRemainingTime(deadline);
    private readonly long _startedAt = host.Member.Clock.GetTimestamp();

    public OperationHost Host => host;

    public MemberHost Member => host.Member;

    public TimeProvider Clock => Member.Clock;

    public Caller Caller => caller;

    /// <summary>Canceled when the client abandons the call. A command that was already submitted continues.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>The memory that the call holds, or null for the application that embeds the member.</summary>
    public CallMemory? Memory { get; init; }

    public ActivityContext Trace { get; init; }

    /// <summary>Returns how many bytes the front end needs to send a reply.</summary>
    public Func<IMessage, long> MeasureReply { get; set; } = static reply => reply.CalculateSize();

    /// <summary>How long the next command or read may take.</summary>
    public TimeSpan Timeout
    {
        get
        {
            var remaining = _clientTimeout - Clock.GetElapsedTime(_startedAt);
            return TimeSpan.FromTicks(Math.Clamp(remaining.Ticks, 0, host.RequestTimeout.Ticks));
        }
    }

    /// <summary>Validates and submits a command, and waits until this member has applied it.</summary>
    /// <remarks>The state machine authorizes the caller and checks the fence when it applies the command.</remarks>
    /// <param name="timeout">How long to wait for the result. The default is <see cref="Timeout"/>.</param>
    public async ValueTask<OperationResult<CommandResult>> SubmitAsync(
        Command command,
        SessionRequest? session = null,
        TimeSpan? timeout = null
    )
    {
        var result = await SubmitForAnyResultAsync(command, session, timeout);
        return result.IsError || result.Value.Status == CommandStatus.Ok
            ? result
            : CommandErrors.FromResult(result.Value, command);
    }

    /// <summary>Works like <see cref="SubmitAsync"/>, but returns the state machine's rejection as a result.</summary>
    public async ValueTask<OperationResult<CommandResult>> SubmitForAnyResultAsync(
        Command command,
        SessionRequest? session,
        TimeSpan? timeout = null
    )
    {
        if (command is PublishCommand)
        {
            await Member.DelayMessagesAsync();
        }

        var requestId = session?.ToRequestId();
        var completion = new CommandCompletionSource();
        if (
            Member.TrySubmit(completion, caller.Principal, command, requestId, timeout ?? Timeout, Trace) is
            { } violation
        )
        {
            return OperationError.Invalid(violation);
        }

        var (result, failure, _) = await completion.Task;
        return failure is null ? result : OperationError.From(failure.Value);
    }

    /// <summary>
    /// Reads the state, and then checks a permission. Checking after the read ensures that the user list is at least as
    /// new as the data, so a revoked user cannot see data written after the revocation.
    /// </summary>
    /// <param name="read">Runs on the event loop, so it must be quick.</param>
    public async ValueTask<OperationResult<T>> ReadAsync<T>(
        Permission permission,
        string name,
        ReadLevel level,
        Func<IStateView, OperationResult<T>> read
    )
    {
        var outcome = await Member.ReadAsync(read, level == ReadLevel.Local && caller.MayReadStaleState, Timeout);
        if (caller.CheckPermission(permission, name) is { } denial)
        {
            return denial;
        }

        return outcome.Failure is { } failure ? OperationError.From(failure) : outcome.Value;
    }

    /// <summary>
    /// Reads the state linearizably, and again after each event with the wait key, until the value is final or the read
    /// returns an error. If the time runs out or the call is canceled first, returns the current value.
    /// </summary>
    /// <param name="name">The name on which the caller needs the read permission.</param>
    public async Task<OperationResult<T>> ReadUntilAsync<T>(
        string name,
        string waitKey,
        long waitMs,
        Func<IStateView, OperationResult<T>> read,
        Func<T, bool> isFinal
    )
    {
        if (waitMs == 0)
        {
            return await ReadAsync(Permission.Read, name, ReadLevel.Linearizable, read);
        }

        using var ending = new TimeoutSource(TimeSpan.FromMilliseconds(waitMs), Clock, Cancellation, host.Stopping);
        try
        {
            var outcome = await Member.WaitForValueAsync(waitKey, ReadIfFinal, local: false, Timeout, ending.Token);
            if (caller.CheckPermission(Permission.Read, name) is { } denial)
            {
                return denial;
            }

            return outcome.Failure is { } failure ? OperationError.From(failure) : outcome.Value!.Value;
        }
        catch (OperationCanceledException)
        {
            return host.Stopping.IsCancellationRequested
                ? OperationError.MemberStopping
                : await ReadAsync(Permission.Read, name, ReadLevel.Linearizable, read);
        }

        StrongBox<OperationResult<T>>? ReadIfFinal(IStateView state)
        {
            var result = read(state);
            return result.IsError || isFinal(result.Value) ? new(result) : null;
        }
    }

    /// <summary>
    /// Reads this member's local state without checking a permission. Use it only after this call has made an
    /// authorized read or submitted a command.
    /// </summary>
    /// <remarks>The state is never older than what the call has already read or changed.</remarks>
    public async ValueTask<OperationResult<T>> ReadAgainAsync<T>(Func<IStateView, OperationResult<T>> read)
    {
        var outcome = await Member.ReadAsync(read, local: true, Timeout);
        return outcome.Failure is { } failure ? OperationError.From(failure) : outcome.Value;
    }

    /// <summary>Reads the state to build the reply, after this call's command has been applied.</summary>
    public async ValueTask<OperationResult<T>> ReadAfterCommandAsync<T>(Func<IStateView, T> read)
    {
        var result = await ReadAgainAsync<T>(state => read(state));

        // The command has been applied, so a failed read must not be reported as "unavailable", which means that the
        // request had no effect. Report an unknown outcome instead.
        return result.Error is { Code: OrdoErrorCode.Unavailable } error
            ? new OperationError(
                OrdoErrorCode.OutcomeUnknown,
                $"The change was applied, but its result could not be read. {error.Message}"
            )
            : result;
    }

    /// <summary>Returns how much memory a reply holds until the client has read it.</summary>
    public long GetReplyBytes(object reply) => CallMemory.CopiesPerMessage * MeasureReply((IMessage)reply);

    /// <summary>Reserves memory for a reply. Returns false if the caller has used up its share.</summary>
    /// <remarks>
    /// This method also returns false for a large reply if the client has canceled the call. Nobody would read that
    /// reply, so encoding it would be wasted work.
    /// </remarks>
    public bool TryHoldReply(object reply) => Memory is null || TryHoldReplyBytes(GetReplyBytes(reply));

    /// <summary>Does the same as <see cref="TryHoldReply"/> for a reply that has not been built yet.</summary>
    public bool TryHoldReplyBytes(long bytes)
    {
        if (Memory is null)
        {
            return true;
        }

        var isWasted = bytes > CallMemory.BaseBytes && Cancellation.IsCancellationRequested;
        return !isWasted && Memory.TryHoldReply(bytes);
    }
}
