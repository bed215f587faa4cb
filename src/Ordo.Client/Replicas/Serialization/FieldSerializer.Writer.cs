using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Ordo.Client;

internal sealed partial class FieldSerializer
{
    /// <summary>
    /// Caches the name under which each type is written. The name is null if the reader could not resolve it back to
    /// the same type, in which case the type cannot be saved.
    /// </summary>
    private readonly ConcurrentDictionary<Type, string?> _typeNames = new();

    private string? GetResolvableTypeName(Type type) =>
        _typeNames.GetOrAdd(
            type,
            static (type, serializer) =>
                serializer.ResolveAllowedType(type.ToString()) == type ? type.ToString() : null,
            this
        );

    /// <summary>Writes one object graph.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class ObjectGraphWriter(FieldSerializer serializer, Utf8JsonWriter json)
    {
        private readonly Dictionary<object, int> _objectIds = new(ReferenceEqualityComparer.Instance);
        private readonly Queue<(object Value, StateField? Owner)> _deferredObjects = new();
        private readonly HashSet<TypeShape> _writtenShapes = [];

        public static byte[] Write(FieldSerializer serializer, object? root)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer))
            {
                new ObjectGraphWriter(serializer, json).WriteGraph(root);
            }

            return buffer.WrittenSpan.ToArray();
        }

        private void WriteGraph(object? root)
        {
            json.WriteStartArray();
            WriteValue(root, serializer._rootType, owner: null, depth: 0);
            while (_deferredObjects.TryDequeue(out var next))
            {
                json.WriteStartObject();
                json.WriteNumber(ReferencePropertyName, _objectIds[next.Value]);
                WriteFields(next.Value, TypeShape.ForType(next.Value.GetType()), next.Owner, depth: 0);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        private void WriteValue(object? value, Type declaredType, StateField? owner, int depth)
        {
            if (value is null)
            {
                json.WriteNullValue();
                return;
            }

            var shape = TypeShape.ForType(value.GetType());
            if ((depth > MaxDepth ? "the value is nested too deeply" : shape.UnsupportedReason) is { } reason)
            {
                throw CreateUnsupportedException(owner, shape, reason);
            }

            var isDeclaredType = shape.Type == TypeShape.ForType(declaredType).Type;
            if (isDeclaredType && shape is { IsScalar: true, HasReferenceIdentity: false })
            {
                WriteScalar(value, shape, owner);
                return;
            }

            json.WriteStartObject();
            if (!shape.HasReferenceIdentity || !WriteReferenceOrAssignId(value, shape, owner))
            {
                if (!isDeclaredType)
                {
                    var name = serializer.GetResolvableTypeName(shape.Type)
                        ?? throw CreateUnsupportedException(
                            owner,
                            shape,
                            "the serializer cannot find this type by its name, which it must do to load the "
                                + "checkpoint. Either the name is too complex, or no field in the state is "
                                + "declared with a type from the same assembly"
                        );
                    json.WriteString(TypePropertyName, name);
                }

                WriteContent(value, shape, owner, depth);
            }

            json.WriteEndObject();
        }

        /// <summary>
        /// Writes either a reference to the object or a new ID for it. A reference is enough for an object that was
        /// already written, and for an immutable static instance. Returns false after writing a new ID. The caller must
        /// then write the object's content.
        /// </summary>
        private bool WriteReferenceOrAssignId(object value, TypeShape shape, StateField? owner)
        {
            if (_objectIds.TryGetValue(value, out var id))
            {
                json.WriteNumber(ReferencePropertyName, id);
                return true;
            }

            if (serializer._staticNamesByInstance.TryGetValue(value, out var name))
            {
                if (shape.SerializedFields.All(IsReadOnlyScalar))
                {
                    json.WriteString(StaticInstancePropertyName, name);
                    return true;
                }

                // The object is stored in a static field and may be mutable. Saving only the field's name would lose
                // changes to the object. Saving a copy works only if the type overrides Equals, because otherwise the
                // restored copy would not equal the static field.
                if (!shape.HasValueEquality)
                {
                    throw CreateUnsupportedException(
                        owner,
                        shape,
                        $"the state shares a mutable object with the static field {name}, and a checkpoint cannot "
                            + "restore the contents of a static field"
                    );
                }
            }

            json.WriteNumber(IdPropertyName, _objectIds.Count);
            _objectIds.Add(value, _objectIds.Count);
            return false;
        }

        private static bool IsReadOnlyScalar(StateField field) =>
            field.FieldInfo.IsInitOnly
            && TypeShape.ForType(field.FieldInfo.FieldType) is { IsScalar: true, HasReferenceIdentity: false };

        private void WriteContent(object value, TypeShape shape, StateField? owner, int depth)
        {
            if (shape.IsScalar)
            {
                json.WritePropertyName(ValuePropertyName);
                WriteScalar(value, shape, owner);
            }
            else if (shape.CollectionShape is { } collection)
            {
                WriteCollection(value, collection, owner, depth);
            }
            else if (shape.HasReferenceIdentity && depth >= MaxInlineDepth)
            {
                json.WriteBoolean(DeferredPropertyName, value: true);
                _deferredObjects.Enqueue((value, owner));
            }
            else
            {
                WriteFields(value, shape, owner, depth);
            }
        }

        private void WriteCollection(object value, CollectionShape collection, StateField? owner, int depth)
        {
            if (collection.Order != CollectionOrder.Insertion)
            {
                json.WriteString(OrderPropertyName, collection.Order.ToString());
            }

            var arguments = collection.GetConstructorArguments(value);
            if (arguments.Any(argument => argument is not null))
            {
                json.WriteStartArray(ConstructorArgumentsPropertyName);
                foreach (var (argument, type) in arguments.Zip(collection.ConstructorArgumentTypes))
                {
                    WriteValue(argument, type, owner, depth + 1);
                }

                json.WriteEndArray();
            }

            json.WriteStartArray(ItemsPropertyName);
            foreach (var item in collection.GetItems(value))
            {
                WriteValue(item, collection.ItemType, owner, depth + 1);
            }

            json.WriteEndArray();
        }

        private void WriteFields(object value, TypeShape shape, StateField? owner, int depth)
        {
            if (_writtenShapes.Add(shape))
            {
                foreach (var name in shape.ExcludedFieldNames)
                {
                    json.WriteBoolean(ExcludedFieldPrefix + name, value: true);
                }
            }

            foreach (var field in shape.SerializedFields)
            {
                var fieldValue = field.FieldInfo.GetValue(value);
                if (shape.DiffersFromInitialComparer(field, fieldValue))
                {
                    json.WriteBoolean(ReplacedComparerPrefix + field.SerializedName, value: true);
                }

                json.WritePropertyName(field.SerializedName);
                WriteValue(fieldValue, field.FieldInfo.FieldType, field.GetFieldForErrorMessage(owner), depth + 1);
            }
        }

        private void WriteScalar(object value, TypeShape shape, StateField? owner)
        {
            try
            {
                ScalarSerializer.Write(json, value, shape.Type);
            }
            catch (NotSupportedException) when (value is StringComparer)
            {
                throw CultureDependence.CreateException(
                    owner?.ToString() ?? TypeShape.FormatTypeName(serializer._rootType)
                );
            }
            catch (NotSupportedException)
            {
                throw CreateUnsupportedException(
                    owner,
                    shape,
                    "the built-in serializer can save only some values of this type, and the current value "
                        + "is not supported"
                );
            }
        }

        private NotSupportedException CreateUnsupportedException(StateField? owner, TypeShape shape, string reason) =>
            new(serializer.FormatUnsupportedTypeError(owner, shape.Type, reason));
    }
}
