using Ordo.Cli.Bench;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Bench;

/// <summary>Tests how the benchmark interprets responses from members.</summary>
public sealed class OrdoWorkloadTests
{
    [Theory]
    [InlineData(1, 5, 5)]
    [InlineData(10, 11, 20)]
    public void Accepts_a_range_of_the_requested_size(int count, long first, long last) =>
        Assert.Equal(first, OrdoWorkload.GetVerifiedFirstId(new IdRange(first, last), count));

    [Theory]
    [InlineData(10, 11, 19, 1)]
    [InlineData(10, 11, 21, 1)]
    [InlineData(10, 11, 29, 2)]
    public void Rejects_a_range_with_the_wrong_size_or_step(int count, long first, long last, long step)
    {
        var failure = Assert.Throws<CommandException>(() =>
            OrdoWorkload.GetVerifiedFirstId(new IdRange(first, last, step), count)
        );
        Assert.StartsWith("Requested 10 consecutive IDs, but received 11-", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Leader_comes_from_the_highest_term()
    {
        Assert.Equal(
            1,
            OrdoWorkload.FindLatestLeaderId([CreateClusterInfo(5, 3), CreateClusterInfo(6, 1), CreateClusterInfo(5, 3)])
        );
        Assert.Null(OrdoWorkload.FindLatestLeaderId([CreateClusterInfo(5, 3), CreateClusterInfo(6, null)]));
    }

    [Fact]
    public void Reads_the_file_system_type_from_a_metric_label()
    {
        Assert.Equal(
            "ext4",
            OrdoWorkload.FindFileSystemType(
                new Dictionary<string, double> { ["ordo_term"] = 1, ["ordo_disk_info{fstype=\"ext4\"}"] = 1 }
            )
        );
        Assert.Null(OrdoWorkload.FindFileSystemType(new Dictionary<string, double> { ["ordo_term"] = 1 }));
    }

    private static ClusterInfo CreateClusterInfo(long term, int? leader) => new() { Leader = leader, Term = term };
}
