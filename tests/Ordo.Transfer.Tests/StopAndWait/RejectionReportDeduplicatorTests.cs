using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

public sealed class RejectionReportDeduplicatorTests
{
    private readonly RejectionReportDeduplicator _rejections = new();

    [Fact]
    public void Suppresses_only_an_identical_rejection_within_a_few_seconds()
    {
        var start = new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false);
        Assert.True(TryAddRejection(0, 1, start));
        Assert.False(TryAddRejection(2.5, 1, start));
        Assert.True(TryAddRejection(2.5, 2, start));
        Assert.True(TryAddRejection(2.5, 1, start with { FileName = "b" }));
        Assert.True(TryAddRejection(3.5, 1, start));
    }

    [Fact]
    public void Evicts_old_entries_when_many_peers_are_rejected()
    {
        for (ushort port = 0; port < 1000; port++)
        {
            Assert.True(TryAddRejection(0, port, new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false)));
        }

        Assert.False(TryAddRejection(0, 999, new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false)));
        Assert.True(TryAddRejection(0, 0, new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false)));
    }

    private bool TryAddRejection(double seconds, ushort port, StopAndWaitStartMessage start) =>
        _rejections.TryAdd(default(Instant) + TimeSpan.FromSeconds(seconds), new PeerEndPoint(1, port), start);
}
