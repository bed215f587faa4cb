using System.Text.Json;

namespace Ordo.Client;

/// <summary>Applies commands to a state whose command and result types are known only at run time.</summary>
internal abstract class CommandDispatcher<TState>
    where TState : class
{
    /// <summary>Creates a dispatcher for the command and result types that the state declares.</summary>
    public static CommandDispatcher<TState> Create()
    {
        var interfaces = typeof(TState)
            .GetInterfaces()
            .Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReplicatedState<,>))
            .ToList();
        return interfaces is [var stateInterface]
            ? (CommandDispatcher<TState>)
                Activator.CreateInstance(
                    typeof(TypedDispatcher<,>).MakeGenericType([
                        typeof(TState),
                        .. stateInterface.GetGenericArguments(),
                    ])
                )!
            : throw new ArgumentException(
                $"{typeof(TState).Name} must implement IReplicatedState<TCommand, TResult> once, "
                    + $"not {interfaces.Count} times. To support several command types, use one base type with "
                    + $"[JsonDerivedType]."
            );
    }

    /// <exception cref="JsonException">
    /// The JSON does not match the command type, for example because a newer application version wrote it.
    /// </exception>
    public abstract object? DeserializeCommand(ReadOnlySpan<byte> json, JsonSerializerOptions options);

    public abstract object? Apply(TState state, object? command);

    public abstract Type ResultType { get; }

    /// <summary>Serializes a command, and verifies that deserializing the JSON produces an equal command.</summary>
    /// <exception cref="ArgumentException">The JSON would lose data. The message names the field.</exception>
    public byte[] SerializeAndVerifyCommand<TCommand>(TCommand command, JsonSerializerOptions options)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(command, options);
        if (
            command is not null
            && ObjectGraphComparer.FindCommandDifference(command, DeserializeCommand(json, options)) is { } difference
        )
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

    private sealed class TypedDispatcher<TCommand, TResult> : CommandDispatcher<TState>
    {
        public override Type ResultType => typeof(TResult);

        public override object? DeserializeCommand(ReadOnlySpan<byte> json, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<TCommand>(json, options);

        public override object? Apply(TState state, object? command) =>
            ((IReplicatedState<TCommand, TResult>)state).Apply((TCommand)command!);
    }
}
