namespace Ordo.Client;

/// <summary>
/// A named counter of the cluster: its ids come in one order for all callers, one step apart, without a gap, each once.
/// </summary>
/// <remarks>
/// A call that finds a member gone, or no leader, goes on with another member until the client's time-out. Asking again
/// is safe: within a client by its session, across processes and restarts by a key. Cancelling ends the wait; what was
/// asked for may be done all the same.
/// </remarks>
public interface ISequence
{
    /// <summary>Its name.</summary>
    string Name { get; }

    /// <summary>The next id.</summary>
    /// <param name="idempotencyKey">
    /// 1 to 200 visible ASCII characters that name the business deed this id is for, such as an order's number; null
    /// for none. The same key gets the same id from any process, for 7 days unless the sequence says otherwise.
    /// </param>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoUnavailableException">No id was given.</exception>
    /// <exception cref="OrdoRejectedException">
    /// No id was given, and asking again changes nothing: the sequence is exhausted, …
    /// </exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// An id may have been given: the time-out passed after the request had left.
    /// </exception>
    /// <exception cref="OrdoCanceledException">
    /// The token was cancelled after the request had left; the exception tells more.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was cancelled before: no id was given.</exception>
    ValueTask<long> NextAsync(string? idempotencyKey = null, CancellationToken cancellationToken = default);

    /// <summary>The next <paramref name="count"/> ids, with nobody else's between them.</summary>
    /// <param name="count">How many: 1 to 100 000.</param>
    /// <param name="idempotencyKey">As for one id.</param>
    /// <inheritdoc cref="NextAsync(string?, CancellationToken)" path="/exception"/>
    ValueTask<IdRange> NextAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>The next numbers of a sequence with a format, for documents of one date: <see cref="IdRange.FormattedNumbers"/>
    /// has them as they are printed.</summary>
    /// <param name="date">
    /// What the documents are dated, 2001 to 2099: its period gives the numbers. It is yours to say, in the time zone
    /// of your business. <see cref="IdRange.DocumentDate"/> is what they must bear.
    /// </param>
    /// <param name="idempotencyKey">As for one id; the same key gets the same numbers whatever date it comes with.</param>
    /// <param name="count">How many: 1 to 1000.</param>
    /// <exception cref="OrdoRejectedException">No number was given: the sequence has no format, the period is closed, a
    /// number of the key is void, …</exception>
    /// <inheritdoc cref="NextAsync(string?, CancellationToken)" path="/exception"/>
    ValueTask<IdRange> NextAsync(
        DateOnly date,
        string? idempotencyKey = null,
        int count = 1,
        CancellationToken cancellationToken = default
    );

    /// <summary>Marks a number that never became a document. It is never given again, not to its key either.</summary>
    /// <remarks>A document that was issued is not voided: another one with a number of its own takes it back.</remarks>
    /// <param name="number">As it is printed.</param>
    /// <param name="reason">Why, for whoever asks for it in years: 1 to 500 characters on one line.</param>
    /// <exception cref="OrdoRejectedException">The number is void already, archived, or was never given.</exception>
    /// <exception cref="OrdoUnavailableException">It was not marked.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been marked.</exception>
    Task VoidNumberAsync(string number, string reason, CancellationToken cancellationToken = default);

    /// <summary>Creates the sequence with a format; that it is there already, just as asked for, is no error.</summary>
    /// <exception cref="ArgumentException">The retention of keys is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The format will not do, the sequence exists and differs, or there is no
    /// room for it.</exception>
    /// <exception cref="OrdoUnavailableException">It was not created.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been created; asking again is safe.</exception>
    Task<SequenceInfo> CreateAsync(NumberFormat format, CancellationToken cancellationToken = default);

    /// <summary>Creates the sequence; that it is there already, just as asked for, is no error.</summary>
    /// <param name="start">The first id, at least 0.</param>
    /// <param name="step">The distance from one id to the next: 1 to 1 000 000 000.</param>
    /// <param name="keyRetention">
    /// How long keys are kept: 1 s to 30 days; null is 7 days, or what it is when the sequence is there.
    /// </param>
    /// <exception cref="ArgumentException">A number is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">It exists and differs, or there is no room for it.</exception>
    /// <exception cref="OrdoUnavailableException">It was not created.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been created; asking again is safe.</exception>
    Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Changes how long the sequence keeps the keys that come from now on; none expires before one that came earlier.
    /// </summary>
    /// <param name="keyRetention">1 s to 30 days.</param>
    /// <exception cref="ArgumentException">The time is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">There is no such sequence.</exception>
    /// <exception cref="OrdoUnavailableException">It was not changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been changed; asking again is safe.</exception>
    Task<SequenceInfo> SetKeyRetentionAsync(TimeSpan keyRetention, CancellationToken cancellationToken = default);

    /// <summary>Its settings and the id given last; null when there is no such sequence.</summary>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>The ids that a key got; null when the sequence holds no such key, or no longer.</summary>
    /// <param name="idempotencyKey">1 to 200 visible ASCII characters.</param>
    /// <exception cref="ArgumentException">That is no key.</exception>
    /// <exception cref="OrdoRejectedException">A number that the key got is void by now: nobody may use it.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<IdRange?> GetByIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Removes the sequence and its keys.</summary>
    /// <remarks>Until <see cref="CreateAsync(long, long, TimeSpan?, CancellationToken)"/> starts it anew, asking for
    /// ids is refused: <see cref="OrdoErrorCode.SequenceRemoved"/>.</remarks>
    /// <returns>False when there was none.</returns>
    /// <exception cref="OrdoUnavailableException">It was not removed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been removed.</exception>
    Task<bool> RemoveAsync(CancellationToken cancellationToken = default);
}

/// <summary>A sequence as it stood when it was read.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Start">Its first id.</param>
/// <param name="Step">The distance from one id to the next.</param>
/// <param name="LastId">
/// The id given last; <c>Start - Step</c> when none was. Of a sequence with a format, that of its newest period.
/// </param>
/// <param name="KeyRetention">How long its keys are kept.</param>
public sealed record SequenceInfo(string Name, long Start, long Step, long LastId, TimeSpan KeyRetention);

/// <summary>How far a read looks.</summary>
public enum ReadLevel
{
    /// <summary>It covers everything acknowledged anywhere before the call; it needs a majority.</summary>
    Linearizable = 0,

    /// <summary>What the asked member has: at once, also without a leader.</summary>
    /// <remarks>It may lag behind, but never behind what this client got from the same member.</remarks>
    Local = 1,
}
