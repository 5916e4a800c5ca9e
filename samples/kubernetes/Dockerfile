# From the root folder: docker build -f samples/kubernetes/Dockerfile -t notes:1 .
FROM eclipse-temurin:17-jre
COPY samples/spring-boot/target/notes-1.jar /app/notes.jar
COPY kv-cli/target/kv.jar /app/kv.jar
USER 1000
CMD ["java", "-jar", "/app/notes.jar"]
