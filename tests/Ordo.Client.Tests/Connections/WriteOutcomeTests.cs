using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol;

namespace Ordo.Client.Tests.Connections;

public sealed class WriteOutcomeTests
{
    private const bool NoEffect = false;
    private const bool Unknown = true;

    /// <summary>Each row has the results of the attempts, and the outcomes with and without a session.</summary>
    [Theory]
    [InlineData("unsent", NoEffect, NoEffect)]
    [InlineData("unimplemented", NoEffect, NoEffect)]
    [InlineData("unavailable", NoEffect, NoEffect)]
    [InlineData("forbidden", NoEffect, NoEffect)]
    [InlineData("exhausted", NoEffect, NoEffect)]
    [InlineData("cluster-mismatch", NoEffect, NoEffect)]
    [InlineData("unsent unavailable quota-exceeded", NoEffect, NoEffect)]
    [InlineData("in-flight", Unknown, Unknown)]
    [InlineData("lost", Unknown, Unknown)]
    [InlineData("outcome-unknown", Unknown, Unknown)]
    [InlineData("session-not-found", NoEffect, Unknown)]
    [InlineData("response-discarded", NoEffect, Unknown)]
    [InlineData("unavailable lost", Unknown, Unknown)]
    [InlineData("in-flight unavailable", Unknown, Unknown)]
    [InlineData("lost unsent", Unknown, Unknown)]
    [InlineData("lost unimplemented", Unknown, Unknown)]
    [InlineData("lost unavailable unavailable", Unknown, Unknown)]
    [InlineData("lost forbidden", Unknown, Unknown)]
    [InlineData("lost response-quota-exceeded", Unknown, Unknown)]
    [InlineData("lost offset-out-of-range", Unknown, Unknown)]
    [InlineData("lost cluster-mismatch", Unknown, Unknown)]
    [InlineData("lost session-not-found", Unknown, Unknown)]
    [InlineData("lost response-discarded", Unknown, Unknown)]
    [InlineData("outcome-unknown rejected", Unknown, Unknown)]
    [InlineData("lost exhausted", NoEffect, Unknown)]
    [InlineData("lost lost already-exists", NoEffect, Unknown)]
    [InlineData("lost request-number-reused", NoEffect, Unknown)]
    [InlineData("lost exhausted lost", Unknown, Unknown)]
    public void Attempts_determine_the_error(string attempts, bool withSession, bool withoutSession)
    {
        Assert.Equal(withSession, IsReportedAsUnknown(attempts, hasSession: true));
        Assert.Equal(withoutSession, IsReportedAsUnknown(attempts, hasSession: false));
    }

    [Fact]
    public void Only_a_rejection_that_the_session_stores_removes_doubt()
    {
        var retrying = new WriteOutcome(IsAwaitingReply: true, IsInDoubt: true);
        foreach (var code in Enum.GetValues<OrdoErrorCode>())
        {
            var isStored = ErrorTable.Get(code).IsStoredInSession;
            Assert.Equal(!isStored, retrying.AfterError(code, hasSession: true).MayHaveTakenEffect);
            Assert.True(retrying.AfterError(code, hasSession: false).MayHaveTakenEffect);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void End_of_a_stream_does_not_affect_a_write_that_is_not_in_flight(bool isInDoubt)
    {
        var waiting = new WriteOutcome(IsAwaitingReply: false, isInDoubt);
        Assert.Equal(waiting, waiting.AfterNoReply(mayHaveBeenAccepted: true));
        Assert.Equal(waiting, waiting.AfterNoReply(mayHaveBeenAccepted: false));
    }

    private static bool IsReportedAsUnknown(string attempts, bool hasSession)
    {
        var outcome = default(WriteOutcome);
        foreach (var result in attempts.Split(' '))
        {
            outcome = outcome.AfterSending();
            if (result != "in-flight")
            {
                outcome = outcome.AfterFailedCall(CreateFailure(result), hasSession);
            }
        }

        return outcome.ToException(new OrdoUnavailableException("Timed out.")) is OrdoOutcomeUnknownException;
    }

    private static MemberCallException CreateFailure(string result) =>
        result switch
        {
            "unsent" => new(StatusCode.Unavailable, result) { WasRequestSent = false },
            "lost" => new(StatusCode.Unavailable, result),
            "unimplemented" => new(StatusCode.Unimplemented, "There is no method Next."),
            _ when ErrorTable.TryParse(result, out var code) => new(FakeCluster.CreateRpcException(code)),
            _ => throw new ArgumentOutOfRangeException(nameof(result)),
        };
}
