using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A worker of a broker. It handles one request at a time, and only while its response can be delivered.
/// </summary>
internal sealed class WorkerHost : IDisposable
{
    private readonly Keyword _keyword;
    private readonly Action<string> _tell;
    private readonly ZmqLoop _loop;
    private readonly ZmqConnection _inputs;
    private readonly ZmqConnection _outputs;
    private byte[]? _answer;
    private bool _isHeard;
    private bool _isReady;
    private volatile bool _isStopped;

    /// <summary>Connects to a broker, or waits for one.</summary>
    /// <param name="inputs">The endpoint that gives requests.</param>
    /// <param name="outputs">The endpoint that takes answers.</param>
    public WorkerHost(string inputs, string outputs, Keyword keyword, Action<string> tell, TimeProvider time)
    {
        (_keyword, _tell) = (keyword, tell);
        _loop = new ZmqLoop(time);
        _outputs = new ZmqConnection(_loop, outputs, NewOutputs, HearSubscriber, tell);
        _inputs = new ZmqConnection(_loop, inputs, NewInputs, Receive, tell);
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    public void Run() => _loop.Run(Turn, () => Instant.Min(_inputs.Due, _outputs.Due));

    /// <summary>Ends it soon, also in the middle of a calculation. Any thread may.</summary>
    public void Stop()
    {
        _isStopped = true;
        _loop.Stop();
    }

    public void Dispose()
    {
        _inputs.Dispose();
        _outputs.Dispose();
        _loop.Dispose();
    }

    private ZmqSocket NewInputs()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketKind.Subscribe);
        socket.Subscribe(_keyword.Bytes);
        return socket;
    }

    private ZmqSocket NewOutputs()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketKind.PublishToKnown);
        socket.Set(ZmqOption.Immediate, 1); // Who subscribed is forgotten with its connection, and named anew with the next.
        socket.Set(ZmqOption.Linger, ZmqLimits.LastMessageMs);
        _isHeard = false;
        return socket;
    }

    private void Turn()
    {
        _inputs.Tick();
        _outputs.Tick();
        Publish();
        var wasReady = _isReady;
        _isReady = _isHeard && _inputs.UpSince is not null;
        if (_isReady && !wasReady)
        {
            _tell("connected to the broker.");
        }
    }

    private void Receive(byte[][] message)
    {
        if (message is [var line] && WorkerAnswer.To(line, _keyword, () => _isStopped) is { } answer)
        {
            _answer = Lines.ToBytes(answer);
            while (_outputs.Source.Socket.TryReceive() is { } said)
            {
                HearSubscriber(said); // It took a while: perhaps nobody hears the answer any more.
            }

            Publish();
        }
    }

    /// <summary>What a subscriber wants begins with 1, and with 0 when it wants it no more.</summary>
    private void HearSubscriber(byte[][] message) => _isHeard = message is [[1, ..], ..];

    /// <summary>Publishes the answer once somebody hears it; until then requests wait at their socket.</summary>
    private void Publish()
    {
        if (_isHeard && _answer is not null)
        {
            _outputs.Source.Socket.TrySend(_answer);
            _answer = null;
        }

        _inputs.Source.IsPaused = !_isHeard;
    }
}
