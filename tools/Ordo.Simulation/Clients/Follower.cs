using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Reads a topic from its begin on, at one member until that ends, then at another.</summary>
internal abstract class Follower(World world, int number, string topic) : Client(world, number)
{
    private Host? _member;

    protected string Topic { get; } = topic;

    /// <summary>What it reads next.</summary>
    protected TopicPlace Place { get; set; } = new(0, 1);

    protected override void Ask()
    {
        var (from, limit) = (Place, (int)Random.Between(1, 40));
        Read(topics =>
        {
            var page = topics.Read(Topic, from, limit);
            return () => Seen(from, page);
        });
    }

    /// <summary>Reads at the member that it follows.</summary>
    protected void Read(Func<TopicTable, Action> read, bool local = true) =>
        new StateAttempt(World, _member ??= Pick(), state => read(state.Topics), GoElsewhere, local).Start(
            PickDeadline()
        );

    /// <summary>Messages came.</summary>
    protected abstract void Take(TopicPage page);

    /// <summary>The log position at which a topic was created, or 0.</summary>
    protected ulong CreatedAt(ulong topicId) => World.Checks.Offsets.CreatedAt(topicId);

    /// <summary>Messages were let go before they were read.</summary>
    protected virtual void Miss(TopicPage page)
    {
        Place = page.Next;
        Think();
    }

    private void GoElsewhere()
    {
        _member = null;
        Think();
    }

    private void Seen(TopicPlace from, TopicPage? page)
    {
        // A local read on a member that is behind finds the cursor beyond the end. The messages will still arrive.
        page = page is { Error: CursorError.BeyondEnd } ? null : page;
        if (page is { Kind: TopicPageKind.Messages })
        {
            World.Counters.MessagesRead += page.Messages.Count;
            World.Checks.Pages.Seen(from, page);
            Take(page);
        }
        else if (page is { Kind: TopicPageKind.HistoryGone } && CreatedAt(page.Topic) >= CreatedAt(from.Topic))
        {
            World.Counters.HistoriesGone++;
            World.Checks.ToldGone(Topic, from, page);
            Miss(page);
        }
        else if (page is not null || Random.Chance(0.05))
        {
            GoElsewhere(); // The topic is not there yet, or still an earlier one of its name: the member is behind.
        }
        else
        {
            Think();
        }
    }
}
