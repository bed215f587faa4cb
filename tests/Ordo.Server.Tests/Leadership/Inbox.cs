using System.Threading.Channels;

namespace Ordo.Server.Tests.Leadership;

/// <summary>Passes the objects that a host creates to the test.</summary>
internal sealed class Inbox<T>
{
    private readonly Channel<T> _items = Channel.CreateUnbounded<T>();

    public bool IsEmpty => _items.Reader.Count == 0;

    public void Add(T item) => _items.Writer.TryWrite(item);

    public Task<T> NextAsync() =>
        _items
            .Reader.ReadAsync(CancellationToken.None)
            .AsTask()
            .WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
}
