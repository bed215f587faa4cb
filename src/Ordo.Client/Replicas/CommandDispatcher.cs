using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>Serializes and applies commands for a replica, which does not know the command and result types.</summary>
internal abstract class CommandDispatcher<TState>
    where TState : class
{
    /// <summary>Creates a dispatcher for the command and result types that the state declares.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static CommandDispatcher<TState> Create(JsonSerializerOptions options)
    {
        var interfaces = typeof(TState)
            .GetInterfaces()
            .Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReplicatedState<,>))
            .ToList();
        if (interfaces is not [var stateInterface])
        {
            throw new ArgumentException(
                $"{typeof(TState).Name} must implement IReplicatedState<TCommand, TResult> once, "
                    + $"not {interfaces.Count} times. To support several command types, use one base type with "
                    + $"[JsonDerivedType]."
            );
        }

        var type = typeof(ReflectionDispatcher<,>).MakeGenericType([
            typeof(TState),
            .. stateInterface.GetGenericArguments(),
        ]);
        var commandOptions = JsonContracts.CreateCommandOptions(stateInterface.GenericTypeArguments[0], options);
        return (CommandDispatcher<TState>)Activator.CreateInstance(type, commandOptions)!;
    }

    /// <summary>Creates a dispatcher that uses no reflection.</summary>
    public static CommandDispatcher<TState> Create<TCommand, TResult>(
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType
    ) => new TypeInfoDispatcher<TCommand, TResult>(commandType, resultType);

    /// <exception cref="JsonException">
    /// The JSON does not match the command type, for example because a newer application version wrote it.
    /// </exception>
    public abstract object? DeserializeCommand(ReadOnlySpan<byte> json);

    public abstract object? Apply(TState state, object? command);

    public abstract IValueSerializer CreateResultSerializer();

    /// <summary>Serializes a command, and verifies that deserializing the JSON produces an equal command.</summary>
    /// <exception cref="ArgumentException">The JSON would lose data.</exception>
    public byte[] SerializeCommand<TCommand>(TCommand command)
    {
        var json = SerializeCommand(command, typeof(TCommand));
        if (command is not null && FindDifference(command, json) is { } difference)
        {
            throw new ArgumentException(
                $"The command would lose data: after a JSON round trip, {difference}. Use settable "
                    + "properties or constructor parameters, and declare derived types with [JsonDerivedType]. "
                    + "Put [JsonIgnore] on class members that do not need to be sent.",
                nameof(command)
            );
        }

        return json;
    }

    protected abstract byte[] SerializeCommand(object? command, Type declaredType);

    /// <summary>Describes how a command differs from what its JSON restores, or returns null.</summary>
    protected abstract string? FindDifference(object command, byte[] json);

    private abstract class TypedDispatcher<TCommand, TResult> : CommandDispatcher<TState>
    {
        public override object? DeserializeCommand(ReadOnlySpan<byte> json)
        {
            try
            {
                var command = ReadCommand(json);
                JsonLossDetector.ThrowIfLost(json, SerializeCommand(command, typeof(TCommand)));
                return command;
            }
            catch (Exception failure) when (failure is JsonException or NotSupportedException)
            {
                var path = (failure as JsonException)?.Path?.TrimStart('$');
                throw new JsonException(
                    $"{typeof(TCommand).Name}{path} cannot be read. {failure.Message} Declare the members and derived "
                        + "types that the command was submitted with, and give new parameters a default value.",
                    failure
                );
            }
        }

        public override object? Apply(TState state, object? command) =>
            ((IReplicatedState<TCommand, TResult>)state).Apply((TCommand)command!);

        protected abstract object? ReadCommand(ReadOnlySpan<byte> json);
    }

    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class ReflectionDispatcher<TCommand, TResult>(JsonSerializerOptions options)
        : TypedDispatcher<TCommand, TResult>
    {
        protected override object? ReadCommand(ReadOnlySpan<byte> json) =>
            JsonSerializer.Deserialize<TCommand>(json, options);

        public override IValueSerializer CreateResultSerializer() =>
            new FieldSerializer(typeof(TResult), typeof(TState).Assembly);

        protected override byte[] SerializeCommand(object? command, Type declaredType) =>
            JsonSerializer.SerializeToUtf8Bytes(command, declaredType, options);

        protected override string? FindDifference(object command, byte[] json) =>
            ObjectGraphComparer.FindCommandDifference(command, ReadCommand(json));
    }

    private sealed class TypeInfoDispatcher<TCommand, TResult>(
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType
    ) : TypedDispatcher<TCommand, TResult>
    {
        protected override object? ReadCommand(ReadOnlySpan<byte> json) =>
            JsonSerializer.Deserialize(json, commandType);

        public override IValueSerializer CreateResultSerializer() => new JsonValueSerializer(resultType);

        protected override byte[] SerializeCommand(object? command, Type declaredType) =>
            JsonSerializer.SerializeToUtf8Bytes(command, commandType);

        protected override string? FindDifference(object command, byte[] json) =>
            json.SequenceEqual(SerializeCommand(ReadCommand(json), typeof(TCommand)))
                ? null
                : "the copy has different JSON";
    }

    private sealed class JsonValueSerializer(JsonTypeInfo type) : IValueSerializer
    {
        /// <exception cref="NotSupportedException">The JSON would restore a different value.</exception>
        public byte[] Serialize(object? value)
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
            var jsonOfCopy = JsonSerializer.SerializeToUtf8Bytes(Deserialize(json), type);
            return json.SequenceEqual(jsonOfCopy)
                ? json
                : throw new NotSupportedException($"A JSON round trip loses data of {type.Type.Name}.");
        }

        public object? Deserialize(ReadOnlyMemory<byte> data) => JsonSerializer.Deserialize(data.Span, type);
    }
}
