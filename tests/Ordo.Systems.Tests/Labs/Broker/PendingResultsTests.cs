using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Systems.Tests.Labs.Broker;

public sealed class PendingResultsTests
{
    private readonly PendingResults _pending = new();

    [Theory]
    [InlineData("isprime 007")]
    [InlineData("isprime 9223372036854775808")]
    [InlineData("isprime  10")]
    [InlineData("gcd -012 18")]
    public void Each_result_of_a_worker_completes_one_matching_request(string request)
    {
        var bytes = MessageText.Encode(request);
        var result = WorkerRequestHandler.Handle(bytes, RequestKeyword.MatchPrefix(bytes)!)!;
        _pending.AddIfRequest(request);
        _pending.AddIfRequest(request);

        Assert.False(_pending.TryComplete("3 is prime"));
        Assert.False(_pending.TryComplete(request));
        Assert.True(_pending.TryComplete(result));
        Assert.Equal(1, _pending.Count);
    }

    [Theory]
    [InlineData("hello")]
    [InlineData(" isprime 7")]
    [InlineData("isprime x")]
    [InlineData("gcd 4")]
    public void A_line_that_no_worker_answers_is_not_awaited(string line)
    {
        _pending.AddIfRequest(line);

        Assert.Equal(0, _pending.Count);
    }
}
