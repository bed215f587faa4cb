using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Ordo.Client;

namespace Ordo.Classics.Hosting;

/// <summary>
/// A server that takes every message of a topic in its order, and answers its own requests when their turn comes.
/// </summary>
/// <param name="deliver">Takes a message, and gives the answer for whoever asked for it.</param>
internal sealed class TopicServer<T>(ITopic topic, Func<TopicMessage, T> deliver, Action<string> print)
{
    /// <summary>
    /// How long after its arrival a committed request may wait to be applied here. A client of the file system expects
    /// an answer within five seconds, even from a server that is far behind.
    /// </summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(4.5);

    /// <summary>The time that a request still gets to be applied if the commit used up the answer timeout.</summary>
    private static readonly TimeSpan MinApplyTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<T>> _asked = new();
    private readonly string _self = $"{Random.Shared.NextInt64():x}";
    private long _requests;
    private string? _told;

    /// <summary>Waits until there is the topic, which the first server creates.</summary>
    public async Task<TopicInfo> JoinAsync(TopicLimits kept, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await topic.GetAsync(cancellationToken: stop) ?? await topic.CreateAsync(kept, stop);
            }
            catch (OrdoException failure) when (failure is not OrdoRefusedException)
            {
                await WaitAsync(failure, stop);
            }
        }
    }

    /// <summary>Has a request ordered, and waits until this server has delivered it.</summary>
    /// <exception cref="OrdoNotDoneException">It was not ordered, and never will be.</exception>
    /// <exception cref="OrdoUnknownException">It may be ordered, or may yet be.</exception>
    public async Task<T> AskAsync(string request)
    {
        var id = $"{_self}-{Interlocked.Increment(ref _requests)}";
        var delivered = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[id] = delivered;
        try
        {
            var started = Stopwatch.GetTimestamp();
            await topic.PublishAsync(Encoding.UTF8.GetBytes(request), id);
            var remaining = AnswerTimeout - Stopwatch.GetElapsedTime(started);
            return await delivered.Task.WaitAsync(remaining > MinApplyTimeout ? remaining : MinApplyTimeout);
        }
        catch (TimeoutException)
        {
            throw new OrdoUnknownException("The request is ordered, and this server is behind.");
        }
        finally
        {
            _asked.TryRemove(id, out _);
        }
    }

    /// <summary>Delivers what follows a place until told to stop.</summary>
    /// <param name="mayMiss">Whether messages that are gone already do not matter.</param>
    /// <exception cref="OrdoHistoryGoneException">They do, and some are gone, or the topic was removed.</exception>
    public async Task FollowAsync(TopicPlace next, bool mayMiss, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await foreach (var message in topic.ReadAsync(next, stop))
                {
                    var answer = deliver(message);
                    next = message.Next;
                    if (_asked.TryGetValue(message.Type, out var asked))
                    {
                        asked.TrySetResult(answer);
                    }
                }
            }
            catch (OrdoHistoryGoneException gone) when (mayMiss)
            {
                next = gone.Next;
            }
            catch (OrdoException failure) when (failure is not OrdoHistoryGoneException)
            {
                await WaitAsync(failure, stop);
            }
        }
    }

    private async Task WaitAsync(OrdoException failure, CancellationToken stop)
    {
        if (failure.Message != _told)
        {
            print($"It waits for the cluster: {failure.Message}");
            _told = failure.Message; // Once, however long it lasts.
        }

        await Task.Delay(TryAgainAfter, stop);
    }
}
