namespace Ordo.Client;

/// <summary>
/// The local copy of a replicated state. Every process applies the same commands to its own copy, in the same order.
/// </summary>
/// <typeparam name="TState">
/// The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>. By default, checkpoints save its
/// public properties and fields as JSON. A private field needs the attribute <c>[JsonInclude]</c>.
/// </typeparam>
/// <example>
/// <code>
/// await using var counter = await client.GetTopic("counter").JoinAsync&lt;Counter&gt;();
/// await counter.SubmitAsync(5);
/// long total = counter.Read(state => state.Total);
/// </code>
/// </example>
public interface IReplica<out TState> : IAsyncDisposable
{
    /// <summary>Gets the topic that stores the commands.</summary>
    ITopic Topic { get; }

    /// <summary>Gets the offset of the last command that this replica has applied, or 0 if there is none.</summary>
    long AppliedOffset { get; }

    /// <summary>
    /// Reads the local state, which can be stale. Call <see cref="SyncAsync"/> first for a linearizable read.
    /// </summary>
    /// <typeparam name="TResult">The type of the query's result.</typeparam>
    /// <param name="query">
    /// A function that reads the state. Keep it short, because no command can be applied while it runs. It must not
    /// change the state or return a mutable object that belongs to the state.
    /// </param>
    /// <returns>The result of the query.</returns>
    /// <exception cref="ArgumentException">The query returns a <see cref="Task"/>.</exception>
    /// <exception cref="OrdoUnavailableException">
    /// The replica has not finished its initial load, or is reloading its state.
    /// </exception>
    TResult Read<TResult>(Func<TState, TResult> query);

    /// <summary>Waits until this replica has applied every command that was acknowledged before the call.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>A task that completes when the replica has caught up.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The replica has stopped at a command that it cannot apply, or access was denied.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task SyncAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Applies a command in every process, in the same order. The methods of <see cref="ReplicaExtensions"/> infer the
    /// type arguments.
    /// </summary>
    /// <typeparam name="TCommand">The command type of the state.</typeparam>
    /// <typeparam name="TResult">The result type of the state.</typeparam>
    /// <param name="command">The command, which is sent as JSON.</param>
    /// <param name="idempotencyKey">
    /// An idempotency key of 1 to 200 visible ASCII characters, or null. During the topic's key retention, 7 days by
    /// default, any process can retry the command with this key, and the command is still applied only once. A retry
    /// returns a copy of the original result.
    /// </param>
    /// <param name="fence">
    /// The lock that must be held when the cluster accepts the command, or null. If it has been lost, the call fails
    /// with <see cref="OrdoErrorCode.StaleFencingToken"/>, and no replica applies the command.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <returns>What <see cref="IReplicatedState{TCommand, TResult}.Apply"/> returned for the command.</returns>
    /// <exception cref="ArgumentException">The key is invalid, or the command's JSON would lose data.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The call was rejected and changed nothing. For example, the replica cannot apply an earlier command, or the key
    /// was used for a different command.
    /// </exception>
    /// <exception cref="OrdoResultExpiredException">
    /// The command was applied or skipped, but its result is not stored (see
    /// <see cref="ReplicaOptions.MaxStoredResults"/>).
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The call changed nothing, and it is safe to retry.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The command may have been applied, or may be applied later. It is safe to retry with the same key.
    /// </exception>
    Task<TResult> SubmitAsync<TCommand, TResult>(
        TCommand command,
        string? idempotencyKey,
        LockFence? fence,
        CancellationToken cancellationToken = default
    );
}
