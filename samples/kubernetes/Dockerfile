# From the root folder: docker build -f samples/kubernetes/Dockerfile -t notes:1 .
FROM eclipse-temurin:25-jre
COPY samples/spring-boot/target/notes-1.jar /app/notes-1.jar
COPY kv-cli/target/kv.jar /app/kv.jar
COPY samples/kubernetes/archive.sh /app/archive.sh
RUN sh /app/archive.sh
ENV MALLOC_ARENA_MAX=1
USER 1000
CMD ["java", "--sun-misc-unsafe-memory-access=allow", "-XX:AOTCache=/app/notes.aot", "-Xlog:aot*=off", "-jar", "/app/notes/notes-1.jar"]
