namespace Coordination.Host.Exports;

/// <summary>The fixed code of generated modules.</summary>
internal static class Preludes
{
    public const string Python = """"
        from __future__ import annotations

        import datetime as _datetime
        import json as _json
        import re as _re
        import typing
        import uuid as _uuid

        import pydantic
        import typing_extensions as _extensions

        import coordination


        def _untyped(kind: typing.Any) -> typing.Any:
            return kind


        class _Model(pydantic.BaseModel):
            model_config = pydantic.ConfigDict(populate_by_name=True, protected_namespaces=())

            _optional: typing.ClassVar[dict[str, bool]] = {}
            """The fields that may be absent, and whether each may also be null."""

            # With a return type, Pydantic would describe the model's JSON by that type instead of its fields.
            @pydantic.model_serializer(mode="wrap")
            def _write(self, write: typing.Any, info: pydantic.SerializationInfo):  # type: ignore[no-untyped-def]
                written = write(self)
                for name, is_nullable in self._optional.items():
                    if getattr(self, name) is None and not (is_nullable and name in self.model_fields_set):
                        alias = self.__class__.model_fields[name].serialization_alias
                        written.pop(alias if info.by_alias and alias is not None else name, None)
                return written
        """";

    public const string PythonTimes = """"
        class _ExactTime(_datetime.datetime):
            """A time that keeps its text, because `datetime` would write other digits."""

            text: str | None = None

            def __deepcopy__(self, memo: typing.Any) -> _ExactTime:
                return self

            @classmethod
            def __get_pydantic_core_schema__(cls, source: typing.Any, handler: typing.Any) -> typing.Any:
                return handler(typing.Annotated[_Time, pydantic.PlainValidator(_exact_time), pydantic.PlainSerializer(_write_time)])


        def _exact_time(text: str) -> _ExactTime:
            time = _ExactTime.fromisoformat(text)
            time.text = text
            return time


        def _read_time(given: typing.Any, read: typing.Any) -> typing.Any:
            time = read(given)
            return _exact_time(given) if isinstance(given, str) and "T" in given and given != _write_time(time) else time


        def _write_time(time: _datetime.datetime) -> str:
            if isinstance(time, _ExactTime) and time.text:
                return time.text
            text = time.isoformat(timespec="microseconds")
            return text[:26].rstrip("0").rstrip(".") + text[26:].replace("+00:00", "Z")


        def _write_utc_time(time: _datetime.datetime) -> str:
            return _write_time(time.astimezone(_datetime.UTC) if time.utcoffset() else time).replace("+00:00", "Z")


        def _write_offset_time(time: _datetime.datetime) -> str:
            return _re.sub(r"\.0+(?=[+-])|(\.\d*[1-9])0+(?=[+-])", r"\1", _write_time(time).replace("Z", "+00:00"))


        _READ_TIME = pydantic.WrapValidator(_read_time)
        _Time = typing.Annotated[_datetime.datetime, _READ_TIME, pydantic.PlainSerializer(_write_time, when_used="json")]
        _UtcTime = typing.Annotated[_datetime.datetime, _READ_TIME, pydantic.PlainSerializer(_write_utc_time, when_used="json")]
        _OffsetTime = typing.Annotated[pydantic.AwareDatetime, _READ_TIME, pydantic.PlainSerializer(_write_offset_time, when_used="json")]
        """";

    public const string TypeScriptTimes = """
        /** A time in the form that .NET writes. */
        const _offsetTime = z.iso
          .datetime({ offset: true })
          .overwrite(text => text.replace("Z", "+00:00").replace(/\.0+(?=[+-])|(\.\d*[1-9])0+(?=[+-])/, "$1"))
        """;

    public const string CSharp = """
        #nullable enable
        #pragma warning disable CS1591
        using System;
        using System.Collections.Generic;
        using System.ComponentModel;
        using System.ComponentModel.DataAnnotations;
        using System.Text.Json;
        using System.Text.Json.Serialization;
        using Coordination.Contracts;
        """;

    public const string CSharpTimes = """
        /// <summary>
        /// A time as its ISO 8601 text, which may lack an offset. It converts from and to a <see cref="DateTimeOffset"/>.
        /// </summary>
        [JsonConverter(typeof(Converter))]
        public readonly record struct Timestamp(string Text)
        {
            public static implicit operator Timestamp(DateTimeOffset time) =>
                new(JsonSerializer.SerializeToElement(time.UtcDateTime).GetString()!);

            public static implicit operator DateTimeOffset(Timestamp time) =>
                JsonSerializer.SerializeToElement(time.Text) is var json && json.GetDateTime().Kind != System.DateTimeKind.Unspecified
                    ? json.GetDateTimeOffset()
                    : throw new FormatException("The time has no offset. Parse its Text in the zone that its writer meant.");

            public override string ToString() => Text;

            internal sealed class Converter : JsonConverter<Timestamp>
            {
                public override Timestamp Read(ref Utf8JsonReader reader, System.Type type, JsonSerializerOptions options) =>
                    reader.TryGetDateTime(out _) ? new(reader.GetString()!) : throw new System.Text.Json.JsonException();

                public override void Write(Utf8JsonWriter writer, Timestamp value, JsonSerializerOptions options) =>
                    writer.WriteStringValue(value.Text);
            }
        }
        """;

    public const string CSharpOptional = """
        /// <summary>A member that may be absent, null or a value. By default it is absent.</summary>
        [JsonConverter(typeof(OptionalConverter))]
        public readonly record struct Optional<T>(T Value)
        {
            public bool IsPresent { get; } = true;

            public static implicit operator Optional<T>(T value) => new(value);
        }

        internal sealed class OptionalConverter : JsonConverterFactory
        {
            public override bool CanConvert(System.Type type) => true;

            public override JsonConverter CreateConverter(System.Type type, JsonSerializerOptions options) =>
                (JsonConverter)System.Activator.CreateInstance(typeof(Of<>).MakeGenericType(type.GenericTypeArguments))!;

            private sealed class Of<T> : JsonConverter<Optional<T>>
            {
                public override Optional<T> Read(ref Utf8JsonReader reader, System.Type type, JsonSerializerOptions options) =>
                    new(JsonSerializer.Deserialize<T>(ref reader, options)!);

                public override void Write(Utf8JsonWriter writer, Optional<T> value, JsonSerializerOptions options) =>
                    JsonSerializer.Serialize(writer, value.Value, options);
            }
        }
        """;
}
