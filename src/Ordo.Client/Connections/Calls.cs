using Grpc.Core;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Calls with one answer: tried on one member after another until the client's time-out.</summary>
internal sealed class Calls(MemberLinks links, ClientSettings settings, CancellationToken closing)
{
    public static readonly MemberMethod<DescribeRequest, DescribeReply> Describe = static (member, request, options) =>
        member.Cluster.DescribeAsync(request, options);

    public static readonly MemberMethod<OpenSessionRequest, OpenSessionReply> OpenSession = static (
        member,
        request,
        options
    ) => member.Sequences.OpenSessionAsync(request, options);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public TimeSpan Deadline => settings.Now + settings.Timeout;

    /// <summary>A read, which may be asked any number of times.</summary>
    public async Task<TReply> ReadAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellation
    )
    {
        ObjectDisposedException.ThrowIf(closing.IsCancellationRequested, typeof(OrdoClient));
        return await TryAsync(method, request, Deadline, static _ => { }, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// The cluster as a member describes it; that none answers is told as soon as all that are known have failed.
    /// </summary>
    public async Task<DescribeReply> DescribeNowAsync(CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(closing.IsCancellationRequested, typeof(OrdoClient));
        return await TryAsync(Describe, new DescribeRequest(), Deadline, static _ => { }, cancellation, waits: false)
            .ConfigureAwait(false);
    }

    public async Task<TReply?> FindAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellation
    )
        where TReply : class
    {
        try
        {
            return await ReadAsync(method, request, cancellation).ConfigureAwait(false);
        }
        catch (OrdoRefusedException refused)
            when (refused.Refusal is OrdoRefusal.UnknownSequence or OrdoRefusal.UnknownTopic or OrdoRefusal.NoMessage)
        {
            return null;
        }
    }

    /// <summary>
    /// Asks until there is an answer; who does not wait is told at once when all members have failed.
    /// </summary>
    /// <param name="onFailure">
    /// Hears of each attempt that failed or was given up, and may end the trying with an exception.
    /// </param>
    /// <exception cref="OrdoNotDoneException">
    /// There is none; what failed attempts left open is for the caller to say.
    /// </exception>
    public async Task<TReply> TryAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<CallException> onFailure,
        CancellationToken cancellation,
        bool waits = true
    )
    {
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation, closing);
        try
        {
            return await RepeatAsync(method, request, deadline, onFailure, waits, ends.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException ended)
        {
            if (ended.InnerException is CallException givenUp)
            {
                onFailure(givenUp);
            }

            cancellation.ThrowIfCancellationRequested();
            throw new OrdoNotDoneException("The client was closed before the call had an outcome.", ended);
        }
    }

    /// <summary>Waits until other calls are through the gate, as long as the call and the client may.</summary>
    public async Task EnterAsync(SemaphoreSlim gate, TimeSpan deadline, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(closing.IsCancellationRequested, typeof(OrdoClient));
        using var late = new CancellationTokenSource(Left(deadline), settings.Clock);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation, closing, late.Token);
        try
        {
            await gate.WaitAsync(ends.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException ended)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new OrdoNotDoneException(
                closing.IsCancellationRequested
                    ? "The client was closed before the call began."
                    : $"Other calls were not done {WithinTime}, and this one waited for them.",
                ended
            );
        }
    }

    /// <summary>Ends sessions as far as that goes quickly.</summary>
    public async Task EndSessionsAsync(IEnumerable<ulong> sessions)
    {
        var open = sessions.Where(session => session != 0).ToList();
        if (open.Count == 0 || links.Current is not { } link)
        {
            return;
        }

        try
        {
            var requests = open.Select(session => new CloseSessionRequest { SessionId = session });
            await Task.WhenAll(
                    requests.Select(request =>
                        link.Channel.CallAsync(
                            static (member, request, options) => member.Sequences.CloseSessionAsync(request, options),
                            request,
                            settings.EndTimeout,
                            CancellationToken.None
                        )
                    )
                )
                .ConfigureAwait(false);
        }
        catch (CallException)
        {
            // The cluster ends an idle session by itself after a day.
        }
    }

    /// <summary>The connection for a call that stays open; null when an attempt to make one failed.</summary>
    /// <exception cref="OrdoNotDoneException">
    /// There is none within the time, or another attempt is of no use.
    /// </exception>
    public async Task<MemberLink?> ConnectAsync(TimeSpan deadline, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(closing.IsCancellationRequested, typeof(OrdoClient));
        return await LinkAsync(deadline, waits: true, cancellation).ConfigureAwait(false);
    }

    private string WithinTime => $"within {settings.Timeout.TotalSeconds:0.###} s";

    private TimeSpan Left(TimeSpan deadline)
    {
        var left = deadline - settings.Now;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private async Task<TReply> RepeatAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        TimeSpan deadline,
        Action<CallException> onFailure,
        bool waits,
        CancellationToken ends
    )
    {
        for (var wasSent = false; ; )
        {
            var link = await LinkAsync(deadline, waits, ends).ConfigureAwait(false);
            if (link is null)
            {
                if (links.Unformed is TReply unformed)
                {
                    return unformed; // To Describe, that is an answer; nothing else can be asked of such a member.
                }

                continue;
            }

            var left = Left(deadline);
            var limit = left < settings.StallTimeout ? left : settings.StallTimeout;
            OrdoClientTelemetry.Repeated(wasSent ? 1 : 0);
            try
            {
                var reply = await link.Channel.CallAsync(method, request, limit, ends).ConfigureAwait(false);
                NoteOutcome(link, request);
                return reply;
            }
            catch (CallException failure)
            {
                wasSent |= failure.WasSent;
                onFailure(failure);
                if (Answers.RefusalOf(failure) is { } refused)
                {
                    NoteOutcome(link, request);
                    throw refused;
                }

                NoteFailure(link, failure, isOwnLimit: limit == left);
            }

            await PauseAsync(deadline, ends).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The connection; null when an attempt to make one failed, and an exception when another one is of no use.
    /// </summary>
    private async Task<MemberLink?> LinkAsync(TimeSpan deadline, bool waits, CancellationToken ends)
    {
        ends.ThrowIfCancellationRequested();
        var left = Left(deadline);
        if (left == TimeSpan.Zero)
        {
            throw new OrdoNotDoneException($"No member answered {WithinTime}. Last: {links.LastFailure}");
        }

        if (!waits && !links.MayTryNow)
        {
            throw new OrdoNotDoneException($"No member answers. Last: {links.LastFailure}");
        }

        try
        {
            var link = await links.TryGetAsync().AsTask().WaitAsync(left, settings.Clock, ends).ConfigureAwait(false);
            return link is null && ((OrdoException?)links.WrongCluster ?? links.Untrusted) is { } hopeless
                ? throw hopeless
                : link;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private void NoteOutcome(MemberLink link, object? request)
    {
        // What a member says without asking the others does not show that it is of use.
        if (
            request
            is not (
                DescribeRequest
                or GetRequest { Level: Protocol.V1.ReadLevel.Local }
                or GetKeyRequest { Level: Protocol.V1.ReadLevel.Local }
                or ListRequest { Level: Protocol.V1.ReadLevel.Local }
                or GetTopicRequest { Level: Protocol.V1.ReadLevel.Local }
            )
        )
        {
            links.Answered(link);
        }
    }

    /// <summary>
    /// Leaves a connection that failed, and lets a member that answers that it does not do it now be asked again.
    /// </summary>
    public void NoteFailure(MemberLink link, CallException failure, bool isOwnLimit)
    {
        if (failure.Reason.Length > 0)
        {
            links.Refused(link);
        }
        else if (!isOwnLimit || failure.Code != StatusCode.DeadlineExceeded) // That a call's own time is over says nothing of the member.
        {
            links.Failed(link, failure.Message);
        }
    }

    public async Task PauseAsync(TimeSpan deadline, CancellationToken ends)
    {
        var pause = Pause * (0.5 + settings.Random.NextDouble());
        var left = Left(deadline);
        if (left > TimeSpan.Zero)
        {
            await Task.Delay(pause < left ? pause : left, settings.Clock, ends).ConfigureAwait(false);
        }
    }
}
