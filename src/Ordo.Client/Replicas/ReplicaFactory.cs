using System.Diagnostics.CodeAnalysis;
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
        {
            var jsonOptions = JsonContracts.CreateOptions(options.JsonOptions);
            return new Replica<TState>(
                topic,
                options,
                CommandDispatcher<TState>.Create(jsonOptions),
                new CheckpointCodec<TState>(serializer, jsonOptions)
            );
        };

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
        JsonContracts.Validate(commandType, nameof(commandType));
        JsonContracts.Validate(resultType, nameof(resultType));
        return (topic, options) =>
            new Replica<TState>(
                topic,
                options,
                CommandDispatcher<TState>.Create(commandType, resultType),
                CheckpointCodec<TState>.CreateWithoutReflection(serializer)
            );
    }
}
