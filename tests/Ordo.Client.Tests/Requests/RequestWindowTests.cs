using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>
/// Tests how a client numbers the requests in its session. The numbers must increase. The cluster deduplicates only a
/// limited range of numbers, called the window, so all pending requests must stay within that range.
/// </summary>
public sealed class RequestWindowTests
{
    private readonly RequestWindow _window = new();

    [Fact]
    public void Numbers_start_at_one_and_the_lowest_pending_number_advances()
    {
        var requests = AddRequestsToWindow(4);
        Assert.Equal([1ul, 2, 3, 4], requests.Select(request => request.RequestNumber));
        Assert.True(_window.Remove(requests[1]));
        Assert.Equal(1ul, _window.LowestPendingRequestNumber);
        Assert.True(_window.Remove(requests[0]));
        Assert.Equal((3ul, 5ul, 2), (_window.LowestPendingRequestNumber, _window.NextRequestNumber, _window.Count));
        Assert.False(_window.Remove(requests[0]));
        Assert.Null(_window.Find(2));
        Assert.Same(requests[2], _window.Find(3));
        Assert.Null(_window.Find(5));
    }

    [Fact]
    public void Oldest_pending_request_limits_the_window()
    {
        var first = AddRequestsToWindow(1)[0];
        foreach (var request in AddRequestsToWindow(RequestWindow.Capacity - 1))
        {
            _window.Remove(request);
        }

        Assert.False(_window.HasCapacity);
        Assert.Throws<InvalidOperationException>(() => AddRequestsToWindow(1));
        _window.Remove(first);
        Assert.True(_window.HasCapacity);
        Assert.Equal(_window.NextRequestNumber, _window.LowestPendingRequestNumber);
    }

    [Fact]
    public void Random_adds_and_removes_match_a_reference_model()
    {
        var random = new Random(TestSeed.Get());
        var pending = new SortedDictionary<ulong, Batch>();
        for (var step = 0; step < 20_000; step++)
        {
            if (pending.Count > 0 && (!_window.HasCapacity || random.Next(2) == 0))
            {
                var number = pending.Keys.ElementAt(random.Next(Math.Min(pending.Count, 20)));
                Assert.True(_window.Remove(pending[number]));
                pending.Remove(number);
            }
            else
            {
                var request = AddRequestsToWindow(1)[0];
                pending.Add(request.RequestNumber, request);
            }

            Assert.Equal(pending.Count, _window.Count);
            Assert.Equal(
                pending.Count == 0 ? _window.NextRequestNumber : pending.Keys.First(),
                _window.LowestPendingRequestNumber
            );
            Assert.True(_window.NextRequestNumber - _window.LowestPendingRequestNumber <= RequestWindow.Capacity);
        }
    }

    private List<Batch> AddRequestsToWindow(int count)
    {
        var requests = Enumerable
            .Range(0, count)
            .Select(_ => new Batch(new NextRequest(), WriteKind.Streamed))
            .ToList();
        requests.ForEach(_window.Add);
        return requests;
    }
}
