using Ordo.Server.Options;

namespace Ordo.Server.Tests.Options;

public sealed class ClusterFileTests
{
    [Fact]
    public void Member_ports_start_at_the_base_port_plus_10_times_the_ID()
    {
        var cluster = ClusterFile.Create(3);
        Assert.Equal(
            [
                new ClusterFileMember(1, "127.0.0.1", 7410, 7412, "member-1") { ZooKeeperPort = 7411 },
                new ClusterFileMember(2, "127.0.0.1", 7420, 7422, "member-2") { ZooKeeperPort = 7421 },
                new ClusterFileMember(3, "127.0.0.1", 7430, 7432, "member-3") { ZooKeeperPort = 7431 },
            ],
            cluster.Members
        );
    }

    [Theory]
    [InlineData(0, 7400, "The number of members is 0; allowed: 1 to 255.")]
    [InlineData(256, 7400, "The number of members is 256; allowed: 1 to 255.")]
    [InlineData(3, 0, "The base port is 0; allowed: 1 to 65495 for 3 members.")]
    [InlineData(3, 65_496, "The base port is 65496; allowed: 1 to 65495 for 3 members.")]
    public void Rejects_an_out_of_range_member_count_or_base_port(int memberCount, int basePort, string message)
    {
        Assert.Equal(
            message,
            Assert.Throws<ConfigurationException>(() => ClusterFile.Create(memberCount, basePort)).Message
        );
    }

    [Fact]
    public void Accepts_the_highest_base_port()
    {
        Assert.Equal(
            (65_525, 65_527),
            (ClusterFile.Create(3, 65_495).Members[2].ApiPort, ClusterFile.Create(3, 65_495).Members[2].PeerPort)
        );
    }
}
