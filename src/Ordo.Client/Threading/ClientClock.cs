namespace Ordo.Client;

/// <summary>Finds a client's clock for code that knows the client only through a public interface.</summary>
/// <remarks>
/// The client never uses a <see cref="TimeProvider"/> from the application's services. An application's tests often
/// register a clock that stands still, which would stop the client's timeouts, retries and lease renewals.
/// </remarks>
internal static class ClientClock
{
    private static readonly DedicatedThreadClock Real = new();

#pragma warning disable RS0030 // This is the only place where the client chooses a clock.
    /// <summary>The clock of a client that an application has created or implemented.</summary>
    public static TimeProvider Default { get; } =
        new ThreadPoolClock(TimeProvider.System, static work =>
            ThreadPool.UnsafeQueueUserWorkItem(static action => action(), work, preferLocal: false)
        );

    /// <summary>Returns the clock for the client of an embedded member. They share only the clock of a test.</summary>
    public static TimeProvider ForMember(TimeProvider memberClock) =>
        memberClock == TimeProvider.System ? Default : memberClock;
#pragma warning restore RS0030

    /// <summary>Returns the counterpart of a clock that does not pause with the thread pool.</summary>
    public static TimeProvider WithoutPauses(TimeProvider clock) => clock == Default ? Real : clock;

    public static TimeProvider Of(IOrdoClient client) => (client as OrdoClient)?.Settings.Clock ?? Default;

    public static TimeProvider Of(ITopic topic) => (topic as TopicHandle)?.Clock ?? Default;
}
