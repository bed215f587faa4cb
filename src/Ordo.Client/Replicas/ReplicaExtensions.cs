using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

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
    /// With dependency injection, use <c>AddOrdoReplica</c> instead. It starts the replica when the host starts.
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
    /// <remarks>All replicas of the topic must use this form and the same JSON settings.</remarks>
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
