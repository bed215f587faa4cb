namespace Ordo.Client;

/// <summary>Finds a client's clock for code that knows the client only through a public interface.</summary>
/// <remarks>
/// The client never uses a <see cref="TimeProvider"/> from the application's services. An application's tests often
/// register a clock that stands still, which would stop the client's timeouts, retries and lease renewals.
/// </remarks>
internal static class ClientClock
{
    /// <summary>The clock of a client that an application has created or implemented.</summary>
#pragma warning disable RS0030 // This is the only place where the client chooses a clock.
    public static TimeProvider Default => TimeProvider.System;
#pragma warning restore RS0030

    public static TimeProvider Of(IOrdoClient client) => (client as OrdoClient)?.Settings.Clock ?? Default;

    public static TimeProvider Of(ITopic topic) => (topic as TopicHandle)?.Clock ?? Default;
}
