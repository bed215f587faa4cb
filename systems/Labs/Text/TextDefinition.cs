using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Text;

/// <summary>Defines <c>ordo systems text</c>.</summary>
internal static class TextDefinition
{
    public static ReferenceSystem Create() =>
        new("text", Document: 4, "A gRPC service with unary and streaming calls.", CreateCommands, TextDemo.RunAsync);

    private static IEnumerable<CliCommand> CreateCommands() =>
        [TextServerCommand.CreateUp(), TextServerCommand.CreateServer(), TextClientCommand.Create()];
}
