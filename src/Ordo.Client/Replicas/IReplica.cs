namespace Ordo.Client;

/// <summary>
/// A state of your own that is the same in every process: it says how a command changes it, and that is all.
/// </summary>
/// <remarks>
/// The same command must do the same everywhere: no clock, no chance, no input or output. What is not to happen is a
/// result, not an exception: a command whose <see cref="Apply"/> throws stops every replica until somebody skips it
/// (<see cref="ITopic.SkipAsync"/>).
/// </remarks>
/// <typeparam name="TCommand">What can be submitted; it travels as JSON.</typeparam>
/// <typeparam name="TResult">What the submitter gets back.</typeparam>
public interface IReplicatedState<in TCommand, out TResult>
{
    /// <summary>
    /// Changes the state. It is called once for each command, in one order everywhere, and never during a read.
    /// </summary>
    TResult Apply(TCommand command);
}

/// <summary>This process's copy of a state that changes in the same order in every process.</summary>
/// <typeparam name="TState">
/// The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>. Checkpoints save all of its instance
/// fields, including private ones, except those marked with <see cref="NonSerializedAttribute"/>.
/// </typeparam>
public interface IReplica<out TState> : IAsyncDisposable
{
    /// <summary>The topic that the commands travel on; its messages are the history of the state.</summary>
    ITopic Topic { get; }

    /// <summary>The offset of the last command that this copy has applied; 0 when there was none.</summary>
    long AppliedOffset { get; }

    /// <summary>
    /// Reads from this process's memory, between two commands. It may lag behind: see <see cref="SyncAsync"/>.
    /// </summary>
    /// <param name="query">Must be quick, change nothing and give back no part of the state that changes.</param>
    /// <exception cref="OrdoUnavailableException">The replica has not joined yet.</exception>
    TResult Read<TResult>(Func<TState, TResult> query);

    /// <summary>Waits until this copy covers everything that was acknowledged anywhere before the call.</summary>
    /// <exception cref="OrdoRejectedException">The replica is stuck at a command, or access was denied.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task SyncAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Applies a command in every process, in the same order. The methods of <see cref="ReplicaExtensions"/> infer the
    /// type arguments.
    /// </summary>
    /// <param name="command">The command, which is sent as JSON.</param>
    /// <param name="idempotencyKey">
    /// An idempotency key of 1 to 200 visible ASCII characters, or null. For 7 days, the same command with the same key
    /// is applied only once, whichever process submits it. A retry returns a copy of the original result.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <returns>What <see cref="IReplicatedState{TCommand, TResult}.Apply"/> returned for the command.</returns>
    /// <exception cref="ArgumentException">The key is invalid, or the command's JSON would lose data.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The call was rejected and changed nothing. For example, the replica is stuck, or the key was used for another
    /// command.
    /// </exception>
    /// <exception cref="OrdoResultExpiredException">
    /// The command was applied or skipped, but its result is not stored (see
    /// <see cref="ReplicaOptions.MaxStoredResults"/>).
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The call changed nothing, and it is safe to retry.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The command may have been applied, or may still be. It is safe to retry with the same key.
    /// </exception>
    Task<TResult> SubmitAsync<TCommand, TResult>(
        TCommand command,
        string? idempotencyKey,
        CancellationToken cancellationToken = default
    );
}

/// <summary>How to change a replicated state, and how to join one.</summary>
public static class ReplicaExtensions
{
    /// <summary>
    /// Has a command applied in every process, in one order, and gives back what applying it here returned.
    /// </summary>
    /// <exception cref="ArgumentException">The command's JSON would lose data.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The call was rejected and changed nothing. For example, the replica is stuck.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">It was not applied anywhere, and never will be.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// It may have been applied, or may still be: the outcome was not seen in time.
    /// </exception>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicatedState<TCommand, TResult>> replica,
        TCommand command,
        CancellationToken cancellationToken = default
    ) => SubmitAsync(replica, command, idempotencyKey: null, cancellationToken);

    /// <summary>Applies a command in every process, and only once for each idempotency key.</summary>
    /// <inheritdoc cref="IReplica{TState}.SubmitAsync"/>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicatedState<TCommand, TResult>> replica,
        TCommand command,
        string? idempotencyKey,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(replica);
        return replica.SubmitAsync<TCommand, TResult>(command, idempotencyKey, cancellationToken);
    }

    /// <summary>
    /// Joins the state that a topic replicates: loads what there is, and keeps up from then on until it is disposed.
    /// </summary>
    /// <remarks>In a program with dependency injection <c>AddReplica</c> does it at the start.</remarks>
    /// <param name="topic">The topic of its own that the state has; it is created when there is none.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the state of now.</param>
    /// <exception cref="ArgumentException">
    /// The state cannot be saved, or it does not implement <see cref="IReplicatedState{TCommand, TResult}"/> exactly once.
    /// The message names the field or property at fault.
    /// </exception>
    public static Task<IReplica<TState>> JoinAsync<TState>(
        this ITopic topic,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, new() => JoinCoreAsync<TState>(topic, serializer: null, options, cancellationToken);

    /// <summary>Joins the state that a topic replicates, and saves its checkpoints with your own serializer.</summary>
    /// <param name="topic">The topic of the state. It is created if it does not exist.</param>
    /// <param name="serializer">Converts the state to and from the bytes of a checkpoint.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the current state.</param>
    /// <returns>The replica, which keeps up with the topic until it is disposed.</returns>
    /// <exception cref="ArgumentException">
    /// The serializer does not restore the initial state, or the state does not implement
    /// <see cref="IReplicatedState{TCommand, TResult}"/> exactly once.
    /// </exception>
    public static Task<IReplica<TState>> JoinAsync<TState>(
        this ITopic topic,
        IReplicaSerializer<TState> serializer,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return JoinCoreAsync(topic, serializer, options, cancellationToken);
    }

    private static async Task<IReplica<TState>> JoinCoreAsync<TState>(
        ITopic topic,
        IReplicaSerializer<TState>? serializer,
        ReplicaOptions? options,
        CancellationToken cancellationToken
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(topic);
        var replica = new Replica<TState>(topic, options ?? new ReplicaOptions(), serializer);
        try
        {
            await replica.JoinAsync(cancellationToken).ConfigureAwait(false);
            return replica;
        }
        catch
        {
            await replica.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
