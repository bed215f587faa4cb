using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// Writes that are rare: one at a time in a session of their own, so that each is done once however often it is sent.
/// </summary>
#pragma warning disable CA1001 // The semaphore holds nothing to give back: nobody asks it for a wait handle.
internal sealed class SessionWrites(Calls calls)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _one = new(1);
    private ulong _number;

    /// <summary>The session, to end it; 0 when there is none.</summary>
    public ulong Session { get; private set; }

    /// <exception cref="OrdoNotDoneException">It was not done.</exception>
    /// <exception cref="OrdoUnknownException">It may have been done.</exception>
    public async Task<TReply> DoAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        Action<TRequest, SessionRequest> setSession,
        CancellationToken cancellation
    )
    {
        var deadline = calls.Deadline;
        await calls.EnterAsync(_one, deadline, cancellation).ConfigureAwait(false);
        try
        {
            while (true)
            {
                await OpenAsync(deadline, cancellation).ConfigureAwait(false);
                _number++;
                setSession(
                    request,
                    new SessionRequest
                    {
                        SessionId = Session,
                        Number = _number,
                        LowestAwaited = _number,
                    }
                );
                var attempts = new Attempts();
                try
                {
                    return await calls
                        .TryAsync(method, request, deadline, attempts.Note, cancellation)
                        .ConfigureAwait(false);
                }
                catch (SessionEndedException) when (!attempts.InDoubt)
                {
                    Session = 0; // Idle for a day: the write was not done, and a new session is free to do it.
                }
                catch (SessionEndedException)
                {
                    Session = 0;
                    throw new OrdoUnknownException(
                        "The session of the request ended while its outcome was not known: it may have been done."
                    );
                }
                catch (OrdoNotDoneException failure) when (attempts.InDoubt)
                {
                    throw new OrdoUnknownException(
                        $"The outcome was not seen: it may have been done. {failure.Message}",
                        failure
                    );
                }
            }
        }
        finally
        {
            _one.Release();
        }
    }

    private async Task OpenAsync(TimeSpan deadline, CancellationToken cancellation)
    {
        if (Session == 0)
        {
            Session = (
                await calls
                    .TryAsync(Calls.OpenSession, new OpenSessionRequest(), deadline, static _ => { }, cancellation)
                    .ConfigureAwait(false)
            ).SessionId;
            _number = 0;
        }
    }

    private sealed class Attempts
    {
        /// <summary>Whether a failed attempt may have done the write.</summary>
        public bool InDoubt { get; private set; }

        public void Note(CallException failure)
        {
            if (failure.Reason == Answers.SessionUnknown)
            {
                throw new SessionEndedException();
            }

            if (failure.Reason == Answers.AnswerDropped)
            {
                // Ends the call: the cluster never will have the answer again.
                throw new OrdoUnknownException(
                    "The cluster no longer has the answer of the request: it may have been done."
                );
            }

            if (Answers.RefusalOf(failure) is { } refused)
            {
                InDoubt &= !Answers.IsKept(refused.Refusal); // One that is kept answers every attempt, any other one only this.
            }
            else
            {
                InDoubt |= failure.WasSent && failure.Reason != Answers.NotDone;
            }
        }
    }

    private sealed class SessionEndedException : Exception;
}
