using Ordo.Client.Tests.Fakes;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>The client classifies an error code of a newer server by its kind.</summary>
public sealed class UnknownErrorCodeTests
{
    [Theory]
    [InlineData(FailureKind.Rejected, typeof(OrdoRejectedException))]
    [InlineData(FailureKind.Unavailable, null)]
    [InlineData(FailureKind.OutcomeUnknown, typeof(OrdoOutcomeUnknownException))]
    [InlineData(FailureKind.Unspecified, typeof(OrdoOutcomeUnknownException))]
    [InlineData((FailureKind)99, typeof(OrdoOutcomeUnknownException))]
    internal async Task Write_without_a_session_is_retried_only_if_it_was_unavailable(FailureKind kind, Type? expected)
    {
        await using var harness = await ClientHarness.StartAsync(configure: options => options.UseSessions = false);
        var attempts = 0;
        harness.FakeMembers[0].UnaryCallErrorSelector = method =>
            method == "Next" && ++attempts == 1 ? CreateProblem(kind).ToRpcException() : null;

        var failure = await Record.ExceptionAsync(() => NextAsync(harness.Client));

        Assert.Equal(expected, failure?.GetType());
    }

    [Theory]
    [InlineData(FailureKind.Rejected, typeof(OrdoRejectedException))]
    [InlineData(FailureKind.Unavailable, null)]
    [InlineData(FailureKind.OutcomeUnknown, null)]
    internal async Task Request_in_a_session_is_retried_unless_it_was_rejected(FailureKind kind, Type? expected)
    {
        await using var harness = await ClientHarness.StartAsync();
        var attempts = 0;
        harness.FakeMembers[0].NextIdReplyOverride = item =>
            ++attempts == 1 ? new() { RequestNumber = item.RequestNumber, Problem = CreateProblem(kind) } : null;

        var failure = await Record.ExceptionAsync(() => NextAsync(harness.Client));

        Assert.Equal(expected, failure?.GetType());
    }

    private static Task<long> NextAsync(OrdoClient client) =>
        client.SkipBackoffsAsync(client.GetSequence("orders").NextAsync());

    private static Problem CreateProblem(FailureKind kind) => new() { Code = "added-later", Kind = kind };
}
