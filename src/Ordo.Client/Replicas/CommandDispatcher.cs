using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ordo.Client;

/// <summary>Serializes and applies commands for a replica, which does not know the command and result types.</summary>
internal sealed class CommandDispatcher<TState>(
    VerifyingJsonSerializer commandSerializer,
    VerifyingJsonSerializer resultSerializer,
    Func<TState, object?, object?> apply
)
    where TState : class
{
    public VerifyingJsonSerializer ResultSerializer => resultSerializer;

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

        var commandType = options.GetTypeInfo(stateInterface.GenericTypeArguments[0]);
        var resultType = options.GetTypeInfo(stateInterface.GenericTypeArguments[1]);
        var applyMethod = MethodInvoker.Create(stateInterface.GetMethod(nameof(IReplicatedState<,>.Apply))!);
        return new CommandDispatcher<TState>(
            new VerifyingJsonSerializer(commandType, ObjectGraphComparer.FindCommandDifference),
            new VerifyingJsonSerializer(resultType, ObjectGraphComparer.FindStateDifference),
            applyMethod.Invoke
        );
    }

    /// <summary>Creates a dispatcher that uses no reflection.</summary>
    public static CommandDispatcher<TState> Create<TCommand, TResult>(
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType
    ) =>
        new(new VerifyingJsonSerializer(commandType), new VerifyingJsonSerializer(resultType), (state, command) =>
            ((IReplicatedState<TCommand, TResult>)state).Apply((TCommand)command!)
        );

    /// <summary>Serializes a command, and verifies that deserializing the JSON produces an equal command.</summary>
    /// <exception cref="ArgumentException">The JSON would lose data.</exception>
    public byte[] SerializeCommand(object? command)
    {
        try
        {
            return commandSerializer.Serialize(command);
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException)
        {
            throw new ArgumentException($"The command cannot be sent. {failure.Message}", nameof(command), failure);
        }
    }

    /// <exception cref="JsonException">
    /// The JSON does not match the command type, for example because a newer application version wrote it.
    /// </exception>
    public object? DeserializeCommand(ReadOnlySpan<byte> json)
    {
        try
        {
            return commandSerializer.Deserialize(json);
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException)
        {
            var path = (failure as JsonException)?.Path?.TrimStart('$');
            throw new JsonException($"{commandSerializer.TypeName}{path} cannot be read. {failure.Message}", failure);
        }
    }

    public object? Apply(TState state, object? command) => apply(state, command);
}
