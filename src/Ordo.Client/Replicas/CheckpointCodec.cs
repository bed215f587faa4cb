using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Ordo.Client;

/// <summary>
/// Encodes and decodes the checkpoints of a replica. It verifies each encoded state by decoding it and comparing the
/// result with the original.
/// </summary>
/// <remarks>
/// A checkpoint starts with one line of JSON that holds the results of recent commands with an idempotency key. The
/// serialized state follows.
/// </remarks>
internal sealed class CheckpointCodec<TState>
    where TState : class, new()
{
    private const byte ResultsStateSeparator = (byte)'\n';

    private readonly IReplicaSerializer<TState> _serializer;

    /// <summary>Describes how a state differs from its decoded copy, or returns null.</summary>
    private readonly Func<TState, TState, string?> _findDifference;

    /// <param name="serializer">The application's serializer, or null to save the state as JSON.</param>
    /// <exception cref="ArgumentException">The state cannot be saved.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public CheckpointCodec(IReplicaSerializer<TState>? serializer, JsonSerializerOptions jsonOptions)
        : this(serializer ?? new DefaultSerializer(jsonOptions), ObjectGraphComparer.FindStateDifference) { }

    private CheckpointCodec(IReplicaSerializer<TState> serializer, Func<TState, TState, string?> findDifference)
    {
        _serializer = serializer;
        _findDifference = findDifference;
        try
        {
            // Serialize a new instance as a trial, so that the problems of an empty state show at startup.
            EncodeVerified(new TState(), []);
        }
        catch (Exception failure) when (failure is NotSupportedException or JsonException)
        {
            throw new ArgumentException($"{typeof(TState).Name} cannot be replicated. {failure.Message}", failure);
        }
    }

    /// <summary>Creates a codec that compares bytes. It cannot notice a field that is never saved.</summary>
    /// <exception cref="ArgumentException">The state cannot be saved.</exception>
    public static CheckpointCodec<TState> CreateWithoutReflection(IReplicaSerializer<TState> serializer) =>
        new(serializer, (state, copy) =>
            serializer.Serialize(state).SequenceEqual(serializer.Serialize(copy))
                ? null
                : "the copy produced different bytes. Make the serializer restore all that it saves, in the same order."
        );

    /// <summary>Creates a checkpoint, and verifies that decoding it restores an equal state.</summary>
    /// <exception cref="NotSupportedException">
    /// The state cannot be saved, or the decoded copy differs from the original.
    /// </exception>
    public byte[] EncodeVerified(TState state, IEnumerable<StoredCommandResult> results) =>
        Combine(EncodeVerifiedState(state), results);

    /// <summary>Creates a checkpoint from the output of <see cref="EncodeVerifiedState"/>.</summary>
    public static byte[] Combine(byte[] state, IEnumerable<StoredCommandResult> results) =>
        [
            .. JsonSerializer.SerializeToUtf8Bytes([.. results], StoredResultJsonContext.Default.Results),
            ResultsStateSeparator,
            .. state,
        ];

    /// <summary>Serializes a state, and verifies that a checkpoint with these bytes restores an equal state.</summary>
    /// <exception cref="NotSupportedException">
    /// The state cannot be saved, or the decoded copy differs from the original.
    /// </exception>
    public byte[] EncodeVerifiedState(TState state)
    {
        var data = _serializer.Serialize(state);
        if (_findDifference(state, Decode(Combine(data, [])).State) is { } difference)
        {
            throw new NotSupportedException($"After the state was saved and restored as a test, {difference}");
        }

        return data;
    }

    /// <exception cref="NotSupportedException">This version of the application cannot read the checkpoint.</exception>
    public (TState State, StoredCommandResult[] Results) Decode(ReadOnlyMemory<byte> checkpoint)
    {
        try
        {
            var separatorIndex = checkpoint.Span.IndexOf(ResultsStateSeparator);
            if (separatorIndex < 0)
            {
                throw new JsonException(
                    "The checkpoint has an unknown format. It is corrupt, or it was not saved by a replica."
                );
            }

            var results = JsonSerializer.Deserialize(
                checkpoint.Span[..separatorIndex],
                StoredResultJsonContext.Default.Results
            ) ?? [];
            var state = _serializer.Deserialize(checkpoint[(separatorIndex + 1)..])
                ?? throw new JsonException("It is empty.");
            return (state, results);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new NotSupportedException($"The checkpoint cannot be read. {failure.Message}", failure);
        }
    }

    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class DefaultSerializer(JsonSerializerOptions options) : IReplicaSerializer<TState>
    {
        public byte[] Serialize(TState state) => JsonSerializer.SerializeToUtf8Bytes(state, options);

        public TState Deserialize(ReadOnlyMemory<byte> data) => JsonSerializer.Deserialize<TState>(data.Span, options)!;
    }
}
