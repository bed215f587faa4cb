using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>
/// An application's state that is replicated by applying the same commands in the same order in every process.
/// </summary>
/// <remarks>
/// <see cref="Apply"/> must be deterministic, so it must not use a clock, random numbers, I/O, the current culture or
/// the local time zone. To reject a command, return a result that says so. An exception stops every replica at that
/// command, until you deploy a fix or skip the command with <see cref="ITopic.SkipAsync"/>.
/// </remarks>
/// <typeparam name="TCommand">The type of the commands, which are serialized as JSON.</typeparam>
/// <typeparam name="TResult">The type of the result that the submitter of a command receives.</typeparam>
/// <example>
/// <code>
/// public sealed class Counter : IReplicatedState&lt;int, long&gt;
/// {
///     public long Total { get; private set; }
///     public long Apply(int amount) => Total += amount;
/// }
/// </code>
/// </example>
public interface IReplicatedState<in TCommand, out TResult>
{
    /// <summary>
    /// Applies a command. The replica calls this method once for each command, in order, and never during a read.
    /// </summary>
    /// <param name="command">A deserialized copy of the submitted command.</param>
    /// <returns>The result for the submitter.</returns>
    TResult Apply(TCommand command);
}

/// <summary>
/// The local copy of a replicated state. Every process applies the same commands to its own copy, in the same order.
/// </summary>
/// <typeparam name="TState">
/// The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>. Checkpoints save all of its instance
/// fields, including private ones, except those marked with <see cref="NonSerializedAttribute"/>.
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
    /// An idempotency key of 1 to 200 visible ASCII characters, or null. For 7 days, any process can retry the command
    /// with this key, and the command is still applied only once. A retry returns a copy of the original result.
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

/// <summary>Provides methods that create replicas and submit commands to them.</summary>
public static class ReplicaExtensions
{
    /// <summary>Applies a command in every process, in the same order, without an idempotency key.</summary>
    /// <typeparam name="TCommand">The command type of the state.</typeparam>
    /// <typeparam name="TResult">The result type of the state.</typeparam>
    /// <param name="replica">The local replica.</param>
    /// <param name="command">The command, which is sent as JSON.</param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <returns>The result of applying the command to the local replica.</returns>
    /// <exception cref="ArgumentException">The command's JSON would lose data.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The call was rejected and changed nothing. For example, the replica cannot apply an earlier command.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The call changed nothing, and it is safe to retry.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The command may have been applied, or may be applied later. A retry could apply it twice.
    /// </exception>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicatedState<TCommand, TResult>> replica,
        TCommand command,
        CancellationToken cancellationToken = default
    ) => SubmitAsync(replica, command, idempotencyKey: null, cancellationToken);

    /// <summary>Applies a command in every process, and only once for each idempotency key.</summary>
    /// <param name="replica">The local replica.</param>
    /// <inheritdoc cref="IReplica{TState}.SubmitAsync"/>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicatedState<TCommand, TResult>> replica,
        TCommand command,
        string? idempotencyKey,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(replica);
        return replica.SubmitAsync<TCommand, TResult>(command, idempotencyKey, fence: null, cancellationToken);
    }

    /// <summary>Applies a command in every process, but only if a lock is still held.</summary>
    /// <param name="replica">The local replica.</param>
    /// <inheritdoc cref="IReplica{TState}.SubmitAsync"/>
    public static Task<TResult> SubmitAsync<TCommand, TResult>(
        this IReplica<IReplicatedState<TCommand, TResult>> replica,
        TCommand command,
        LockFence fence,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(replica);
        ArgumentNullException.ThrowIfNull(fence);
        return replica.SubmitAsync<TCommand, TResult>(command, idempotencyKey, fence, cancellationToken);
    }

    /// <summary>
    /// Creates a replica of the state that a topic stores, and waits until it has caught up.
    /// </summary>
    /// <remarks>
    /// With dependency injection, use <c>AddReplica</c> instead. It starts the replica when the host starts.
    /// </remarks>
    /// <typeparam name="TState">The type of the replicated state.</typeparam>
    /// <param name="topic">The topic of the state. Ordo creates the topic if it does not exist.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the current state.</param>
    /// <returns>The replica, which keeps up with the topic until it is disposed.</returns>
    /// <exception cref="ArgumentException">
    /// An option is outside its limits, a comparer depends on the culture, the state cannot be saved, or it does not
    /// implement <see cref="IReplicatedState{TCommand, TResult}"/> exactly once.
    /// </exception>
    /// <exception cref="OrdoRejectedException">Access was denied, or the stored state cannot be loaded.</exception>
    /// <exception cref="OrdoUnavailableException">No member responded in time.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static Task<IReplica<TState>> JoinAsync<TState>(
        this ITopic topic,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, new() =>
        JoinCoreAsync<TState>(
            topic,
            ReplicaFactory.WithReflection<TState>(serializer: null),
            options,
            cancellationToken
        );

    /// <summary>
    /// Creates a replica that saves its checkpoints with your own serializer, and waits until the replica has caught
    /// up.
    /// </summary>
    /// <typeparam name="TState">The type of the replicated state.</typeparam>
    /// <param name="topic">The topic of the state. Ordo creates the topic if it does not exist.</param>
    /// <param name="serializer">Converts the state to and from the bytes of a checkpoint.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the current state.</param>
    /// <returns>The replica, which keeps up with the topic until it is disposed.</returns>
    /// <exception cref="ArgumentException">
    /// A new state changes when it is serialized and deserialized, or the state does not implement
    /// <see cref="IReplicatedState{TCommand, TResult}"/> exactly once.
    /// </exception>
    /// <exception cref="OrdoRejectedException">Access was denied, or the stored state cannot be loaded.</exception>
    /// <exception cref="OrdoUnavailableException">No member responded in time.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static Task<IReplica<TState>> JoinAsync<TState>(
        this ITopic topic,
        IReplicaSerializer<TState> serializer,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return JoinCoreAsync(topic, ReplicaFactory.WithReflection(serializer), options, cancellationToken);
    }

    /// <summary>Creates a replica that is safe for trimming and native AOT, and waits until it has caught up.</summary>
    /// <remarks>All replicas of the topic must use this form, because it stores results in another format.</remarks>
    /// <typeparam name="TState">The type of the replicated state.</typeparam>
    /// <typeparam name="TCommand">The type of its commands.</typeparam>
    /// <typeparam name="TResult">The type of the result of a command.</typeparam>
    /// <param name="topic">The topic of the state. Ordo creates the topic if it does not exist.</param>
    /// <param name="serializer">
    /// Saves the whole state. The replica checks only that a restored copy produces the same bytes, so it cannot notice
    /// a field that is never saved. Sort collections whose order can change in a restore.
    /// </param>
    /// <param name="commandType">Serializes commands, in place of <see cref="ReplicaOptions.JsonOptions"/>.</param>
    /// <param name="resultType">Serializes the results of commands that have an idempotency key.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="cancellationToken">Ends the wait for the current state.</param>
    /// <returns>The replica, which keeps up with the topic until it is disposed.</returns>
    /// <exception cref="ArgumentException">
    /// An option is outside its limits, a new state cannot be saved, or the JSON settings omit fields, allow unmapped
    /// members or write enums as numbers.
    /// </exception>
    /// <exception cref="OrdoRejectedException">Access was denied, or the stored state cannot be loaded.</exception>
    /// <exception cref="OrdoUnavailableException">No member responded in time.</exception>
    public static Task<IReplica<TState>> JoinAsync<TState, TCommand, TResult>(
        this ITopic topic,
        IReplicaSerializer<TState> serializer,
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType,
        ReplicaOptions? options = null,
        CancellationToken cancellationToken = default
    )
        where TState : class, IReplicatedState<TCommand, TResult>, new() =>
        JoinCoreAsync(
            topic,
            ReplicaFactory.WithoutReflection(serializer, commandType, resultType),
            options,
            cancellationToken
        );

    private static async Task<IReplica<TState>> JoinCoreAsync<TState>(
        ITopic topic,
        Func<ITopic, ReplicaOptions, Replica<TState>> createReplica,
        ReplicaOptions? options,
        CancellationToken cancellationToken
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(topic);
        var replica = createReplica(topic, options ?? new ReplicaOptions());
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
