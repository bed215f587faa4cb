using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>Chooses how a replica serializes its state, commands and results.</summary>
internal static class ReplicaFactory
{
    public const string ReflectionWarning =
        "This replica inspects its state and commands with reflection. In a trimmed or native AOT application, use "
        + "the overload that takes a serializer and JsonTypeInfo arguments.";

    /// <param name="serializer">The application's serializer, or null for the default.</param>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static Func<ITopic, ReplicaOptions, Replica<TState>> WithReflection<TState>(
        IReplicaSerializer<TState>? serializer
    )
        where TState : class, new() =>
        (topic, options) =>
            new Replica<TState>(
                topic,
                options,
                CommandDispatcher<TState>.Create(options.JsonOptions),
                new CheckpointCodec<TState>(serializer)
            );

    public static Func<ITopic, ReplicaOptions, Replica<TState>> WithoutReflection<TState, TCommand, TResult>(
        IReplicaSerializer<TState> serializer,
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType
    )
        where TState : class, IReplicatedState<TCommand, TResult>, new()
    {
        ArgumentNullException.ThrowIfNull(serializer);
        ArgumentNullException.ThrowIfNull(commandType);
        ArgumentNullException.ThrowIfNull(resultType);
        ThrowIfLossy(commandType, nameof(commandType));
        ThrowIfLossy(resultType, nameof(resultType));
        return (topic, options) =>
            new Replica<TState>(
                topic,
                options,
                CommandDispatcher<TState>.Create(commandType, resultType),
                CheckpointCodec<TState>.CreateWithoutReflection(serializer)
            );
    }

    /// <summary>
    /// Rejects the defaults of System.Text.Json, which drop data in ways that a round trip cannot reveal. They write a
    /// tuple as an empty object, and they let an old replica ignore a new property of a command and diverge.
    /// </summary>
    private static void ThrowIfLossy(JsonTypeInfo type, string parameterName)
    {
        if (type.Options is not { IncludeFields: true, UnmappedMemberHandling: JsonUnmappedMemberHandling.Disallow })
        {
            throw new ArgumentException(
                $"The JSON settings for {type.Type.Name} can silently lose data. In the [JsonSourceGenerationOptions] "
                    + "of your JsonSerializerContext, set IncludeFields = true and "
                    + "UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow.",
                parameterName
            );
        }
    }
}
