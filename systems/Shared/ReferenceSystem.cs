using Ordo.CommandLine;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Shared;

/// <summary>Describes one system to the command line.</summary>
/// <param name="Name">The word after <c>ordo systems</c>.</param>
/// <param name="Document">The number of the source document, from 1 to 5.</param>
/// <param name="CreateCommands">
/// Creates <c>up</c>, <c>server</c>, <c>client</c>, and a command for each further role that the document names.
/// </param>
/// <param name="RunDemoAsync">Plays the document's scenario and checks the result.</param>
internal sealed record ReferenceSystem(
    string Name,
    int Document,
    string Description,
    Func<IEnumerable<CliCommand>> CreateCommands,
    Func<Demo, Task> RunDemoAsync
);
