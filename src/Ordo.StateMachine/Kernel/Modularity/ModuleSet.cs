using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// Lists the modules, such as sequences and topics, that make up an <see cref="OrdoState"/>. The set is immutable, so
/// many states can share it.
/// </summary>
/// <remarks>
/// Production code uses <see cref="OrdoModules.Default"/>. Tests and the simulator extend that set with another module.
/// </remarks>
public sealed class ModuleSet
{
    private readonly Func<ModuleServices, StateModule[]> _createModules;
    private readonly CommandDefinition?[] _commandsByKind = new CommandDefinition?[byte.MaxValue + 1];

    /// <param name="maxFeatureLevel">The highest feature level that the modules support.</param>
    /// <param name="createModules">Creates new, empty modules for one state.</param>
    /// <exception cref="InvalidOperationException">The registrations of the modules conflict.</exception>
    internal ModuleSet(int maxFeatureLevel, Func<ModuleServices, StateModule[]> createModules)
    {
        MaxFeatureLevel = maxFeatureLevel;
        _createModules = createModules;

        // Create a temporary state, which checks the modules' registrations for conflicts. Keep its command
        // definitions, so that commands can later be decoded without a state.
        foreach (var definition in new OrdoState(this).Registry.CommandDefinitions)
        {
            if (definition.RequiredFeatureLevel > maxFeatureLevel)
            {
                throw new InvalidOperationException(
                    $"The command kind {definition.Kind} requires feature level {definition.RequiredFeatureLevel}, but "
                        + $"the highest supported level is {maxFeatureLevel}."
                );
            }

            _commandsByKind[definition.Kind] = definition;
        }

        _commandsByKind[BatchCommand.Definition.Kind] = BatchCommand.Definition;
    }

    /// <summary>The highest feature level that a member with these modules supports.</summary>
    public int MaxFeatureLevel { get; }

    /// <summary>The limits of the states that are created from this set.</summary>
    internal StateLimits Limits { get; private init; } = StateLimits.Default;

    /// <summary>The definitions of all commands, including built-in commands such as opening a session.</summary>
    internal IEnumerable<CommandDefinition> Commands => _commandsByKind.OfType<CommandDefinition>();

    internal CommandDefinition? FindCommand(byte kind) => _commandsByKind[kind];

    internal StateModule[] CreateModules(ModuleServices services) => _createModules(services);

    /// <summary>Returns a set that has one more module.</summary>
    internal ModuleSet With(int maxFeatureLevel, Func<ModuleServices, StateModule> createModule) =>
        new(maxFeatureLevel, services => [.. _createModules(services), createModule(services)]) { Limits = Limits };

    /// <summary>Returns a set whose states have other limits.</summary>
    internal ModuleSet WithLimits(StateLimits limits) => new(MaxFeatureLevel, _createModules) { Limits = limits };
}
