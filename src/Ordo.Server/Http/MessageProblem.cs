using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Tells a reader that messages are gone which it has not read, and where it can go on (PROMISES 19).
/// </summary>
internal static class MessageProblem
{
    public static void Write(HttpResponse response, string topic, TopicPage page) =>
        CommandProblem.HistoryGone(page, topic).Write(response, writer => WriteMembers(writer, page));

    public static void WriteMembers(Utf8JsonWriter writer, TopicPage page)
    {
        writer.WriteNumber("checkpoint", page.Checkpoint);
        MessageJson.WriteNext(writer, page.Next);
    }
}
