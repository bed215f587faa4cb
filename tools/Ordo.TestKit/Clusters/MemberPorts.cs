namespace Ordo.TestKit;

/// <summary>Allocates and checks the member ports that <c>ordo up</c> derives from its base port.</summary>
public static class MemberPorts
{
    private const int PortsPerMember = 10;

    /// <summary>Returns a base port for which the ports of all members are currently free.</summary>
    public static int AllocateBasePort(int members) =>
        TestPortAllocator.AllocateTcpRange(PortsPerMember * (members + 1));

    /// <summary>Returns whether the whole port range of a cluster is free.</summary>
    public static bool AreFree(int basePort, int members) =>
        Enumerable.Range(basePort, PortsPerMember * (members + 1)).All(TestPortAllocator.IsTcpPortFree);

    /// <summary>Returns whether the API and peer ports of the members are free.</summary>
    public static bool AreFree(IEnumerable<MemberHttpClient> members) =>
        members.All(member =>
            TestPortAllocator.IsTcpPortFree(member.ApiPort) && TestPortAllocator.IsTcpPortFree(member.PeerPort)
        );
}
