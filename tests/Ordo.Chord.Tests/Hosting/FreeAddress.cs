using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Hosting;

/// <summary>Addresses of this machine.</summary>
internal static class FreeAddress
{
    /// <summary>One on which nobody listens.</summary>
    public static HostAndPort Allocate() => new("127.0.0.1", TestPortAllocator.AllocateTcp());
}
