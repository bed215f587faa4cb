using System.Net;
using Ordo.Systems.Olympics.Ring;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>The settings that all servers of one system share.</summary>
internal sealed record ServerSettings
{
    public required IPEndPoint DispatcherAddress { get; init; }
    public required IPEndPoint DatabaseAddress { get; init; }
    public required int FirstFrontEndPort { get; init; }
    public required int FrontEndCount { get; init; }
    public required bool HoldsElections { get; init; }
    public required bool SynchronizesClocks { get; init; }
    public required bool OrdersRequests { get; init; }
    public required bool HoldsRaffle { get; init; }
    public required TimeSpan RafflePeriod { get; init; }
    public required ElectionAndClockSettings Ring { get; init; }
    public required bool IsReplicated { get; init; }
    public required string DataDirectory { get; init; }
    public required string Secret { get; init; }

    public string ScoreFilesPath => Path.Combine(DataDirectory, "scores");

    public string ClusterPath => Path.Combine(DataDirectory, "replicated");

    /// <summary>Returns the address of a front end that runs on the dispatcher's machine.</summary>
    public IPEndPoint GetFrontEndAddress(int number) => new(DispatcherAddress.Address, FirstFrontEndPort + number);
}
