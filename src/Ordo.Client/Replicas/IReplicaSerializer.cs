namespace Ordo.Client;

/// <summary>Converts the state of a replica to and from the bytes of a checkpoint.</summary>
/// <remarks>
/// Supply one to control the format, to migrate old checkpoints, or to save types that JSON cannot restore.
/// All replicas of a topic must be able to read each other's checkpoints. Before a checkpoint is stored, the replica
/// deserializes it and compares the result with its state, field by field. It discards a checkpoint that differs. Mark
/// fields that are not state with the attribute <c>[JsonIgnore]</c> to exclude them from the comparison. A replica
/// that is created with <c>JsonTypeInfo</c> arguments uses no reflection, and compares the serialized bytes instead.
/// </remarks>
/// <typeparam name="TState">The state of the replica.</typeparam>
public interface IReplicaSerializer<TState>
    where TState : class
{
    /// <summary>
    /// Serializes the state. The replica calls this method between two commands, possibly while reads are running.
    /// </summary>
    /// <param name="state">The state, which this method must not change.</param>
    /// <returns>The bytes to store. A checkpoint is limited to 64 MiB.</returns>
    byte[] Serialize(TState state);

    /// <summary>Creates a state from the bytes of a checkpoint.</summary>
    /// <param name="data">What <see cref="Serialize"/> returned, in this or another process.</param>
    /// <returns>A new instance that shares no mutable object with any other state.</returns>
    TState Deserialize(ReadOnlyMemory<byte> data);
}
