using Ordo.CommandLine;

namespace Ordo.Systems.Tests.Labs.Chord.Hosting;

/// <summary>Provides local addresses for tests.</summary>
internal static class FreeAddress
{
    /// <summary>Returns an address with an unused port.</summary>
    public static HostAndPort Allocate() => new("127.0.0.1", TestPortAllocator.AllocateTcp());
}
