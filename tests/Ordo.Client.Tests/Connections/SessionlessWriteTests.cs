using System.Collections.Concurrent;
using Grpc.Core;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>Tests which writes a client without sessions retries, and which outcomes it reports.</summary>
public sealed class SessionlessWriteTests
{
    private static readonly RpcException Unavailable = FakeCluster.CreateRpcException(OrdoErrorCode.Unavailable);
    private static readonly RpcException Unknown = FakeCluster.CreateRpcException(OrdoErrorCode.OutcomeUnknown);
    private static readonly RpcException TransportFailure = new(new Status(StatusCode.Internal, "Broken."));

    private readonly ConcurrentQueue<string> _writes = new();

    [Fact]
    public async Task Request_with_an_idempotency_key_is_retried_after_an_unknown_outcome()
    {
        await using var harness = await StartAsync(Unknown, TransportFailure, Unavailable);
        Assert.Equal(1, await harness.Client.SkipBackoffsAsync(harness.Client.GetSequence("a").NextAsync("key")));
        await harness.Client.DisposeAsync();
        Assert.Equal(["Next", "Next", "Next", "Next"], _writes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unknown_outcome_without_an_idempotency_key_is_reported_and_not_retried(bool isReportedByMember)
    {
        var failure = isReportedByMember ? Unknown : TransportFailure;
        await using var harness = await StartAsync(failure, failure);
        var sequence = harness.Client.GetSequence("a");
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(async () => await sequence.NextAsync());
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            harness.Client.SkipBackoffsAsync(sequence.DeleteAsync())
        );
        Assert.Equal(["Next", "DeleteSequence"], _writes);
    }

    [Fact]
    public async Task Client_fails_over_after_a_write_that_cannot_be_retried()
    {
        await using var harness = await StartAsync(TransportFailure);
        var sequence = harness.Client.GetSequence("a");
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(async () => await sequence.NextAsync());
        Assert.Equal(1, await harness.Client.SkipBackoffsAsync(sequence.NextAsync("key")));
        Assert.Equal(2, harness.FakeMembers.Sum(member => member.TotalAcceptedConnectionCount));
    }

    [Fact]
    public async Task Creation_or_setting_is_not_retried_while_its_first_attempt_may_still_arrive()
    {
        await using var harness = await StartAsync(Unknown, Unknown);
        var sequence = harness.Client.GetSequence("a");
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            sequence.UpdateAsync(new SequenceUpdate { KeyRetention = TimeSpan.FromDays(1) })
        );
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => sequence.CreateAsync());
        Assert.Equal(["UpdateSequence", "CreateSequence"], _writes);
    }

    [Fact]
    public async Task Membership_change_is_retried_only_if_it_had_no_effect()
    {
        await using var harness = await StartAsync(Unavailable, Unknown);
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() =>
            harness.Client.SkipBackoffsAsync(harness.Client.Admin.RemoveMemberAsync(2))
        );
        Assert.Equal(["RemoveMember", "RemoveMember"], _writes);
    }

    /// <summary>
    /// Starts fake members. The first writes fail with the given errors, regardless of which member receives them.
    /// </summary>
    private async Task<ClientHarness> StartAsync(params RpcException[] failures)
    {
        var remaining = new ConcurrentQueue<RpcException>(failures);
        var harness = await ClientHarness.StartAsync(members: 2, options => options.UseSessions = false);
        foreach (var member in harness.FakeMembers)
        {
            member.UnaryCallErrorSelector = method =>
            {
                if (method == "GetCluster")
                {
                    return null;
                }

                _writes.Enqueue(method);
                return remaining.TryDequeue(out var failure) ? failure : null;
            };
        }

        return harness;
    }
}
