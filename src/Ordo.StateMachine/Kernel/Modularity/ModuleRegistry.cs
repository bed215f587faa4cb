using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// Executes a command without decoding it into an object. <see cref="OrdoState"/> has already validated and authorized
/// the command.
/// </summary>
internal delegate CommandResult EncodedCommandHandler(in EncodedCommand command, CommandContext context);

/// <summary>A kind of command, together with the module that executes it.</summary>
internal sealed record CommandRegistration(
    CommandDefinition Definition,
    StateModule Module,
    EncodedCommandHandler Execute
);

/// <summary>
/// Lists the modules of one <see cref="OrdoState"/>, with their commands, result types and read-only views.
/// </summary>
/// <remarks>Two sections, commands, results or views with the same name or kind cause an exception.</remarks>
internal sealed class ModuleRegistry
{
    private readonly List<StateModule> _modules = [];
    private readonly CommandRegistration?[] _commandsByKind = new CommandRegistration?[byte.MaxValue + 1];
    private readonly Dictionary<Type, object> _viewsByType = [];

    /// <summary>The modules, in the order of their snapshot sections.</summary>
    public IReadOnlyList<StateModule> Modules => _modules;

    public IEnumerable<CommandDefinition> CommandDefinitions =>
        _commandsByKind.OfType<CommandRegistration>().Select(command => command.Definition);

    public ResultCodec Results { get; } = new();

    /// <summary>
    /// Adds a module and calls its <see cref="StateModule.Register"/> method. Commands that are registered during that
    /// call are assigned to the module.
    /// </summary>
    public void AddModule(StateModule module)
    {
        if (_modules.Exists(other => other.SectionName == module.SectionName))
        {
            throw new InvalidOperationException($"The snapshot section '{module.SectionName}' is registered twice.");
        }

        _modules.Add(module);
        module.Register(this);
    }

    /// <summary>
    /// Registers a command. <see cref="OrdoState"/> validates and authorizes it before it calls the handler.
    /// </summary>
    public void AddCommand<TCommand>(
        CommandDefinition<TCommand> definition,
        Func<TCommand, CommandContext, CommandResult> execute
    )
        where TCommand : Command =>
        AddInPlaceCommand(definition, (in command, context) => execute((TCommand)command.ToCommand(), context));

    /// <summary>Registers a command that is executed without being decoded into an object.</summary>
    /// <seealso cref="CommandDefinition.ValidateInPlace"/>
    public void AddInPlaceCommand(CommandDefinition definition, EncodedCommandHandler execute)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(definition.Kind, BatchCommand.Definition.Kind);
        var module = _modules[^1];
        if (_commandsByKind[definition.Kind] is { } existing)
        {
            throw new InvalidOperationException(
                $"The command kind {definition.Kind} is registered by both '{existing.Module.SectionName}' and "
                    + $"'{module.SectionName}'."
            );
        }

        _commandsByKind[definition.Kind] = new CommandRegistration(definition, module, execute);
    }

    /// <summary>Registers the types of payload that the module's commands return.</summary>
    public void AddResults(params ResultDefinition[] definitions) => Array.ForEach(definitions, Results.Add);

    /// <summary>
    /// Registers the interface that read operations use to access the module. The interface must be read-only.
    /// </summary>
    public void AddView<TView>(TView view)
        where TView : class
    {
        if (!_viewsByType.TryAdd(typeof(TView), view))
        {
            throw new InvalidOperationException($"The view {typeof(TView).Name} is registered twice.");
        }
    }

    public CommandRegistration GetCommand(CommandDefinition definition) =>
        _commandsByKind[definition.Kind]
        ?? throw new InvalidOperationException($"No module has registered the command kind {definition.Kind}.");

    public TView GetView<TView>()
        where TView : class =>
        _viewsByType.GetValueOrDefault(typeof(TView)) as TView
        ?? throw new InvalidOperationException($"No module has registered the view {typeof(TView).Name}.");
}
