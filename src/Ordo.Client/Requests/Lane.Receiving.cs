using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>The loop: connect, open the session, send again what waits, take answers, and over again.</summary>
internal sealed partial class Lane
{
    private readonly Queue<(PendingNext Request, IdRange Ids, Exception? Failure)> _ended = new();
    private int _refusedSessions;

    /// <summary>
    /// Runs the loop; when a fault of this library breaks it, who waits is told, and the next request starts it again.
    /// </summary>
    private async Task RunAsync()
    {
        var serving = ServeWhileNeededAsync();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!serving.IsCompletedSuccessfully)
        {
            BreakOff(serving.Exception?.InnerException);
        }
    }

    private async Task ServeWhileNeededAsync()
    {
        while (NeedsLink())
        {
            if (await _links.TryGetAsync().ConfigureAwait(false) is not { } link)
            {
                EndIfHopeless();
                continue;
            }

            try
            {
                await ServeAsync(link).ConfigureAwait(false);
            }
            catch (Exception failure)
                when (_closing.IsCancellationRequested && failure is CallException or OperationCanceledException)
            {
                return;
            }
            catch (CallException failure)
            {
                _links.Failed(link, failure.Message);
            }
            finally
            {
                EndStream();
            }
        }
    }

    private void BreakOff(Exception? fault)
    {
        List<(PendingNext Request, Exception Failure)>? waiting;
        (PendingNext Request, IdRange Ids, Exception? Failure)[] answered;
        lock (_lock)
        {
            _runs = false; // The next request starts the loop again, which must not find what is told below.
            answered = [.. _ended]; // Before the fault.
            _ended.Clear();
            waiting = TakeOutLocked(
                (_, request, _) =>
                    request.Doubts == 0
                        ? new OrdoNotDoneException(
                            "The client failed before the request had left. Ask again, and report the inner exception.",
                            fault
                        )
                        : new OrdoUnknownException(
                            $"The client failed while the request was under way: {request.Doubt}. Report the inner exception.",
                            fault
                        ),
                now: 0
            );
        }

        foreach (var (request, ids, failure) in answered)
        {
            Tell(request, ids, failure);
        }

        EndAll(waiting);
    }

    /// <summary>Whether somebody waits; otherwise the loop has ended, and the next request starts it again.</summary>
    private bool NeedsLink()
    {
        lock (_lock)
        {
            _runs = _window.Count > 0 && !_closed && !_closing.IsCancellationRequested;
            return _runs;
        }
    }

    /// <summary>Serves over one connection until its stream ends, mostly with a <see cref="CallException"/>.</summary>
    private async Task ServeAsync(MemberLink link)
    {
        if (_session == 0 && !await OpenSessionAsync(link).ConfigureAwait(false))
        {
            return;
        }

        using var call = link.Channel.OpenStream(_closing);
        BeginStream(link, call.RequestStream);
        try
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                if (!Take(call.ResponseStream.Current, link))
                {
                    return; // The session has ended, and nothing waits in it any more: a new one on a new stream.
                }
            }
        }
        catch (RpcException failure)
        {
            throw new CallException(failure);
        }
        catch (ObjectDisposedException closed)
        {
            // Somebody found the member broken, or this stream did.
            throw new CallException(StatusCode.Unavailable, "its connection was closed.", closed);
        }

        throw new CallException(StatusCode.Unavailable, "it ended the stream.");
    }

    /// <summary>
    /// Opens the session; false when the member answers that it does not, and after a pause the loop comes again.
    /// </summary>
    /// <remarks>Such a connection is sound, and stays, so that nobody else's calls suffer.</remarks>
    private async Task<bool> OpenSessionAsync(MemberLink link)
    {
        try
        {
            _session = (
                await link
                    .Channel.CallAsync(Calls.OpenSession, new OpenSessionRequest(), _settings.StallTimeout, _closing)
                    .ConfigureAwait(false)
            ).SessionId;
            _refusedSessions = 0;
            _links.Answered(link);
            return true;
        }
        catch (CallException failure) when (Answers.RefusalOf(failure) is { } refused)
        {
            _links.Answered(link);
            EndAllNotSent(refused);
        }
        catch (CallException failure) when (failure.Reason.Length > 0)
        {
            _links.Refused(link);
            await Task.Delay(PauseAfter(_refusedSessions++), _settings.Clock, _closing).ConfigureAwait(false);
        }

        return false;
    }

    private void BeginStream(MemberLink link, IClientStreamWriter<NextFrame> stream)
    {
        bool pumps;
        lock (_lock)
        {
            _link = link;
            _stream = stream;
            _lastAnswerAt = _settings.Clock.GetTimestamp();
            _nextToSend = _window.Lowest; // Everything that waits goes out again.
            for (var number = _window.Lowest; number < _window.Next; number++)
            {
                if (_window.Find(number) is { RepeatAt: > 0 } request)
                {
                    request.RepeatAt = 0;
                }
            }

            _repeatsWaiting = 0;
            _due.Clear();
            pumps = !_pumps;
            _pumps = true;
        }

        if (pumps)
        {
            StartPump(alone: true);
        }
    }

    /// <summary>
    /// Forgets the stream, and ends what was sent in a session that has ended: it cannot be asked for again.
    /// </summary>
    private void EndStream()
    {
        List<(PendingNext Request, Exception Failure)>? ended = null;
        lock (_lock)
        {
            _stream = null;
            _link = null;
            if (_sessionIsLost)
            {
                _sessionIsLost = false;
                _session = 0;
                ended = TakeOutLocked(
                    static (_, request, _) => request.Doubts > 0 ? SessionEnded(request) : null,
                    now: 0
                );
            }
        }

        EndAll(ended);
    }

    /// <summary>
    /// Takes the answers of one frame, and tells the callers; false when the stream is to end, for a new session.
    /// </summary>
    private bool Take(NextReplyFrame frame, MemberLink link)
    {
        var isRefused = false;
        bool goesOn;
        lock (_lock)
        {
            _lastAnswerAt = _settings.Clock.GetTimestamp();
            foreach (var item in frame.Items)
            {
                if (_window.Find(item.Number) is { } request)
                {
                    Judge(request, item);
                    isRefused |= request.RepeatAt != 0;
                }
            }

            _told = _ended.Count;
            goesOn = !_sessionIsLost || HasUnanswered();
        }

        if (_ended.Count > 0)
        {
            _links.Answered(link);
        }
        else if (isRefused)
        {
            _links.Refused(link);
        }

        TellEnded();
        return goesOn;
    }

    private void TellEnded()
    {
        while (_ended.TryDequeue(out var ended)) // Taken out before: a request that was told may be another caller's already.
        {
            Tell(ended.Request, ended.Ids, ended.Failure);
        }
    }

    private static void Tell(PendingNext request, in IdRange ids, Exception? failure)
    {
        if (failure is null)
        {
            request.Succeed(ids);
        }
        else
        {
            request.Fail(failure);
        }
    }

    private void Judge(PendingNext request, NextItemReply item)
    {
        switch ((StatusCode)item.Code)
        {
            case StatusCode.OK:
                Remove(request);
                _ended.Enqueue((request, Answers.IdsOf(item), null));
                break;
            case StatusCode.Unavailable:
                request.Doubts--;
                request.NotDone = item.Detail;
                RepeatLater(request);
                break;
            case StatusCode.InvalidArgument when request.Messages is not null: // All else that a member could refuse so was checked here.
                request.Doubts--;
                request.NotDone ??= "A member runs a version that knows no topics. Update it, then they can be used.";
                RepeatLater(request);
                break;
            case StatusCode.FailedPrecondition when item.Reason == Answers.SessionUnknown:
                _sessionIsLost = true;
                request.Doubts--;
                if (request.Doubts > 0)
                {
                    End(request, SessionEnded(request));
                }

                break;
            case StatusCode.FailedPrecondition when item.Reason == Answers.AnswerDropped:
                End(
                    request,
                    new OrdoUnknownException(
                        $"The cluster no longer has the answer of the request: {request.Doubt}. Give requests a key to be able to ask again."
                    )
                );
                break;
            default:
                JudgeRefusal(request, item);
                break;
        }
    }

    // A refusal that the cluster does not keep says only that this copy of the request was not done. While others may
    // be under way, it is asked again with the same number, as it is when nothing is known.
    private void JudgeRefusal(PendingNext request, NextItemReply item)
    {
        if (Answers.RefusalOf((StatusCode)item.Code, item.Reason, item.Detail) is not { } refused)
        {
            RepeatLater(request);
        }
        else if (Answers.IsKept(refused.Refusal) || --request.Doubts <= 0)
        {
            End(request, refused);
        }
        else
        {
            RepeatLater(request);
        }
    }

    private void End(PendingNext request, Exception failure)
    {
        if (Remove(request))
        {
            _ended.Enqueue((request, default, failure));
        }
    }

    private bool HasUnanswered()
    {
        for (var number = _window.Lowest; number < _window.Next; number++)
        {
            if (_window.Find(number) is { Doubts: > 0, RepeatAt: 0 })
            {
                return true;
            }
        }

        return false;
    }

    private void RepeatLater(PendingNext request)
    {
        if (request.RepeatAt == 0)
        {
            _repeatsWaiting++;
        }

        var pause = PauseAfter(request.Repeats++);
        request.RepeatAt =
            _settings.Clock.GetTimestamp() + (long)(pause.TotalSeconds * _settings.Clock.TimestampFrequency);
    }

    /// <summary>A random pause below a bound that doubles with each repeat before.</summary>
    private TimeSpan PauseAfter(int repeats)
    {
        var bound = Math.Min(FirstRepeat.TotalSeconds * (1 << Math.Min(repeats, 10)), LongestRepeat.TotalSeconds);
        return TimeSpan.FromSeconds(bound * (0.5 + (_settings.Random.NextDouble() / 2)));
    }

    /// <summary>
    /// Ends what waits when no member can be used any more; where only trust is missing, what was sent waits for it.
    /// </summary>
    private void EndIfHopeless()
    {
        if (_links.WrongCluster is not { } wrong)
        {
            if (_links.Untrusted is { } untrusted)
            {
                EndAllNotSent(untrusted);
            }

            return;
        }

        List<(PendingNext Request, Exception Failure)>? ended;
        lock (_lock)
        {
            ended = TakeOutLocked((_, request, _) => request.Doubts == 0 ? wrong : MembersLost(request), now: 0);
        }

        EndAll(ended);
    }

    private void EndAllNotSent(OrdoException refused)
    {
        List<(PendingNext Request, Exception Failure)>? ended;
        lock (_lock)
        {
            ended = TakeOutLocked((_, request, _) => request.Doubts == 0 ? refused : null, now: 0);
        }

        EndAll(ended);
    }

    private static OrdoUnknownException MembersLost(PendingNext request) =>
        new(
            $"No member of the cluster is left while the outcome of the request is not known: {request.Doubt}. Give requests a key to be able to ask again."
        );

    private static OrdoUnknownException SessionEnded(PendingNext request) =>
        new(
            $"The session of the request ended while its outcome was not known: {request.Doubt}. Give requests a key to be able to ask again."
        );
}
