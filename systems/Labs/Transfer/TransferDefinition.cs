using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>Defines <c>ordo systems transfer</c>.</summary>
internal static class TransferDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "transfer",
            Document: 4,
            "Reliable file transfer over UDP.",
            () => [TransferCommands.CreateUp(), TransferCommands.CreateServer(), TransferCommands.CreateClient()],
            demo => new TransferDemo(demo).RunAsync()
        );
}
