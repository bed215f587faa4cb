using Ordo.CommandLine;

namespace Ordo.Systems.Tests.Labs;

internal static class FreeAddress
{
    /// <summary>Returns a loopback address with an unused port.</summary>
    public static HostAndPort Allocate() => new("127.0.0.1", TestPortAllocator.AllocateTcp());
}
