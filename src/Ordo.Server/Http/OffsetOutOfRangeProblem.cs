using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Tells a reader that messages are gone which it has not read, and where it can go on (INVARIANTS 19).
/// </summary>
internal static class OffsetOutOfRangeProblem
{
    public static void Write(HttpResponse response, string topic, TopicPage page) =>
        CommandProblemFactory.OffsetOutOfRange(page, topic).Write(response, writer => WriteProperties(writer, page));

    public static void WriteProperties(Utf8JsonWriter writer, TopicPage page)
    {
        writer.WriteNumber("checkpoint", page.CheckpointOffset);
        MessageJson.WriteNextCursor(writer, page.NextCursor);
    }
}
