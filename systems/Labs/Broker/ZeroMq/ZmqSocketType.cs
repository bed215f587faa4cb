namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>The socket types that this project uses. The values match the constants of libzmq.</summary>
internal enum ZmqSocketType
{
    /// <summary>PAIR connects to exactly one peer.</summary>
    Pair = 0,

    /// <summary>PUB sends each message to all subscribers.</summary>
    Publisher = 1,

    /// <summary>SUB receives the messages that match its subscriptions.</summary>
    Subscriber = 2,

    /// <summary>REQ alternates between sending a request and receiving the reply.</summary>
    Request = 3,

    /// <summary>DEALER sends and receives in any order. Messages to a REP peer need an empty delimiter frame.</summary>
    Dealer = 5,

    /// <summary>ROUTER uses the first frame of each message as the ID of the peer.</summary>
    Router = 6,

    /// <summary>XPUB works like PUB, and also receives subscription changes as messages.</summary>
    XPublisher = 9,
}
