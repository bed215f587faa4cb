using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Connections;

public sealed class StallDetectorTests : IDisposable
{
    private readonly TestClock _clock = new();
    private readonly StallDetector _detector;
    private Cluster? _status;
    private long _readCount;
    private int _probeCount;
    private bool _isStalled;
    private int _silenceCount;

    public StallDetectorTests()
    {
        var settings = ClientHarness.CreateSettings(ClientHarness.CreateClientOptions(), clock: _clock);
        _detector = new StallDetector(
            settings,
            () => _readCount,
            ProbeAsync,
            () => _silenceCount++,
            _ => _isStalled = true
        );
    }

    [Fact]
    public void Idle_connection_has_no_probes_and_no_timer()
    {
        _detector.BeginWait(isWatch: false);
        _readCount++;
        _detector.EndWait(isWatch: false);
        RunChecks(100);
        Assert.Equal((0, false), (_probeCount, _isStalled));
        Assert.Empty(_clock.PendingDelays);
    }

    [Fact]
    public void Silent_member_is_detected_after_the_caller_has_given_up()
    {
        _detector.BeginWait(isWatch: false);
        _detector.EndWait(isWatch: false);
        RunChecks(StallDetector.ChecksPerStallTimeout);
        Assert.True(_isStalled);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Short_silence_is_reported_unless_only_a_watch_waits(bool isWatch, int expectedCount)
    {
        _detector.BeginWait(isWatch);
        RunChecks(1);
        Assert.Equal((expectedCount, false), (_silenceCount, _isStalled));
    }

    [Fact]
    public void Slow_download_is_not_a_stall()
    {
        _detector.BeginWait(isWatch: false);
        for (var i = 0; i < 10; i++)
        {
            RunChecks(StallDetector.ChecksPerStallTimeout / 2);
            _readCount++;
        }

        Assert.Equal((1, false), (_probeCount, _isStalled));
    }

    [Fact]
    public void Pause_of_the_client_is_not_a_stall()
    {
        _detector.BeginWait(isWatch: true);
        _clock.Advance(10 * ClientHarness.LongTimeout);
        Assert.False(_isStalled);
    }

    [Theory]
    [InlineData(true, 0, false, true)]
    [InlineData(false, 0, false, false)]
    [InlineData(true, 0, true, false)]
    [InlineData(true, 1, false, false)]
    [InlineData(true, 1, true, false)]
    public void Responsive_member_is_left_only_if_a_watch_waits_without_a_quorum(
        bool isWatch,
        int leader,
        bool isHealthy,
        bool isLeft
    )
    {
        _status = new Cluster { Backend = new Backend { Healthy = isHealthy } };
        if (leader != 0)
        {
            _status.Leader = (uint)leader;
        }

        _detector.BeginWait(isWatch);
        RunChecks(StallDetector.ChecksPerProbe);
        Assert.False(_isStalled);
        RunChecks(isLeft ? StallDetector.ChecksPerProbe : 100);
        Assert.Equal(isLeft, _isStalled);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Proxy_that_has_moved_to_another_member_is_left_only_if_a_watch_may_wait_at_a_lost_one(
        bool isWatch,
        bool isFirstMemberLost,
        bool isLeft
    )
    {
        var role = isFirstMemberLost ? Protocol.V1.MemberRole.Unreachable : Protocol.V1.MemberRole.Follower;
        _status = new Cluster
        {
            Responder = 2,
            Backend = new Backend { Healthy = true },
            Members =
            {
                new Member { Id = 1, Role = role },
            },
        };
        _detector.AddResponder(1);
        _detector.BeginWait(isWatch);
        RunChecks(StallDetector.ChecksPerProbe);
        Assert.Equal(isLeft, _isStalled);
    }

    public void Dispose() => _detector.Dispose();

    private Task<Cluster?> ProbeAsync()
    {
        _probeCount++;
        var reply = new TaskCompletionSource<Cluster?>();
        if (_status is not null)
        {
            _readCount++;
            reply.SetResult(_status);
        }

        return reply.Task;
    }

    private void RunChecks(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _clock.Advance(ClientHarness.LongTimeout / StallDetector.ChecksPerStallTimeout);
        }
    }
}
